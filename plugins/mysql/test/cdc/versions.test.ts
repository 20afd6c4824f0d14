import { expect, it } from "vitest";
import { checkServer } from "../../src/cdc/server.ts";

const SETTINGS = ["CRC32", "1", "1", "ROW", "FULL", "FULL", "0", ""];

function check(version: string): Promise<unknown> {
  const query = async (sql: string) => ({ rows: [sql.includes("VERSION") ? [version] : SETTINGS] });
  return checkServer({ isMariaDb: false, query } as never, "here");
}

it.each(["5.7.44-log", "8.0.3", "8.0.21"])("rejects MySQL %s at startup", async (version) => {
  await expect(check(version)).rejects.toMatchObject({ kind: "config", message: expect.stringContaining("8.0.22") });
});

it.each(["8.0.22", "8.0.33-25", "8.4.2", "9.0.0"])("accepts MySQL %s", async (version) => {
  await expect(check(version)).resolves.toMatchObject({ isMariaDb: false });
});
