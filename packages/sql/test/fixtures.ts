import { Message } from "@mqb/core/plugin";
import type { ConnectorFixture, EnvironmentFault } from "@mqb/testkit";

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

/** Conformance messages for a table with the columns `id` and `text`. */
export const RECORD_FIXTURE = {
  preserves: { empty: false, bytes: false, specialCharacters: false, large: false, metadata: false, ids: false },
  message: (n) => new Message(JSON.stringify({ id: n, text: `message ${n}` })),
  identify: (message) => (message.json() as { id: number }).id,
} satisfies Partial<ConnectorFixture>;

/** Returns a modified copy of a URL. */
export function editUrl(original: string, edit: (url: URL) => void): string {
  const url = new URL(original);
  edit(url);
  return url.href;
}
