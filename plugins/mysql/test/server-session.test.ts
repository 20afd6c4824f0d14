import { expect, it } from "vitest";
import { identifySession } from "../src/client/server-session.ts";

const OPENED_AT = 1000;

it.each([
  { what: "its server", server: "a", uptime: 500, state: "executing", killed: ["KILL CONNECTION 7"] },
  { what: "its server after a restart", server: "a", uptime: 50, state: "stalled", killed: [] },
  { what: "another server", server: "b", uptime: 500, state: "stalled", killed: [] },
])("a busy session with the same id on $what", async ({ server, uptime, state, killed }) => {
  const session = await identifySession(async () => ["7", "a", "0", String(OPENED_AT)]);
  const statements: string[] = [];
  const other = async (sql: string) => {
    statements.push(sql);
    return sql.startsWith("SHOW") ? ["Uptime", String(uptime)] : ["1", server, "0", String(OPENED_AT + 100)];
  };
  expect(await session.state(other)).toBe(state);
  await session.terminate(other);
  expect(statements.filter((sql) => sql.startsWith("KILL"))).toEqual(killed);
});
