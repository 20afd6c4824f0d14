import { expect, it, onTestFinished } from "vitest";
import { read } from "./endpoints.ts";
import { freshDatabase, freshName, sql } from "./server.ts";

/** `scripts/services up mysql8`. */
const SERVER = process.env["MQB_TEST_MYSQL8_URL"] ?? "mysql://mqb:test-password@127.0.0.1:23308/mqb";

it.each(["", "?ssl-mode=DISABLED"])("logs in as a user whom MySQL 8 has not cached, with %j", async (query) => {
  const database = await freshDatabase(SERVER);
  const user = freshName("u");
  onTestFinished(async () => {
    await sql(`DROP USER IF EXISTS ${user}`, SERVER);
    await database.drop();
  });
  await sql(
    `CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
    CREATE USER ${user} IDENTIFIED WITH caching_sha2_password BY 'secret'; GRANT SELECT ON t TO ${user}`,
    database.url,
  );

  const url = Object.assign(new URL(database.url), { username: user, password: "secret", search: query });
  expect(await read({ url: url.href, table: "t" })).toEqual(['{"id":1}']);
});
