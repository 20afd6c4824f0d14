import { Message } from "@mqb/core/plugin";
import type { ConnectorFixture, EnvironmentFault, StateStoreUnderTest } from "@mqb/testkit";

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

/** The deadlines of a pool use the system clock, so the silent connection scenarios cannot skip them. */
export const SHORT_DEADLINE = {
  shorten: (config: Record<string, unknown>) => ({ ...config, response_timeout_ms: 400 }),
};

/** A source may also be opening another pooled connection when the silence begins. */
export const SHORT_POOL_DEADLINES = {
  shorten: (config: Record<string, unknown>, side: string) => ({
    ...SHORT_DEADLINE.shorten(config),
    ...(side === "input" && { acquire_timeout_ms: 3000 }),
  }),
};

/** Enables the silent connection scenario for a state store on the server at `serverUrl`. */
export function storeServer(serverUrl: string): Pick<StateStoreUnderTest, "server" | "silence"> {
  const { hostname, port } = new URL(serverUrl);
  return {
    server: { host: hostname, port: Number(port) },
    silence: { shorten: (url) => url.searchParams.set("response_timeout_ms", "400") },
  };
}

/** Returns a modified copy of a URL. */
export function editUrl(original: string, edit: (url: URL) => void): string {
  const url = new URL(original);
  edit(url);
  return url.href;
}
