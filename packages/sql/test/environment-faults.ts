import type { EnvironmentFault } from "@mqb/testkit";

/** Conformance faults for both sides of `sqlx`. `execute` runs one statement in the database at `url`. */
export function missingTable(execute: (statement: string, url: string) => Promise<unknown>): EnvironmentFault[] {
  return (["output", "input"] as const).map((side) => ({
    name: "missing table",
    side,
    async inject(target) {
      const { url, table } = target[side] as { url: string; table: string };
      await execute(`ALTER TABLE ${table} RENAME TO ${table}_moved`, url);
      return () => execute(`ALTER TABLE ${table}_moved RENAME TO ${table}`, url);
    },
  }));
}
