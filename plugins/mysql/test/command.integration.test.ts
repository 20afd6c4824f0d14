import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { read } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

it("mqb checkpoint shows, sets and resets a cursor in a mariadb: store", async () => {
  await using dir = await TempDir.create();
  const database = await freshDatabase();
  onTestFinished(() => database.drop());
  await sql("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)", database.url);
  const url = database.url.replace(/^mysql:/, "mariadb:");
  const sqlx = { url, table: "t", cursor_column: "id", cursor_id: "c", checkpoint_store: `${url}/places` };
  await dir.write(
    "config.json",
    JSON.stringify({ routes: { r: { input: { sqlx }, output: { memory: { topic: "out" } } } } }),
  );
  const checkpoint = async (...words: string[]): Promise<string> => {
    const options = ["--config", "config.json", "--route", "r", "--plugin", `${ROOT}/plugins/mysql`];
    const args = [`${ROOT}/apps/cli/dist/mqb.cjs`, "checkpoint", ...words, ...options];
    await using mqb = runProcess({ args, cwd: dir.path, env: { HOME: dir.path } });
    expect((await mqb.ended).code, mqb.stderr).toBe(0);
    return mqb.stdout;
  };

  expect(await read(sqlx)).toHaveLength(3);
  expect(await sql("SELECT cursor_id FROM places", database.url)).toEqual([["t:c"]]);
  expect(await checkpoint("show")).toContain("value:   int:3\nsource:  sqlx:t:id\n");
  await checkpoint("set", "--value", "int:2");
  expect(await read(sqlx)).toEqual(['{"id":3}']);
  await checkpoint("reset");
  expect(await read(sqlx)).toHaveLength(3);
});
