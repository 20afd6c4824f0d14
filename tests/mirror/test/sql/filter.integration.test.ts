import { describe, expect, it } from "vitest";
import { createMirror } from "../../../sql/test/mirror.ts";
import { attempt, TIMEOUT } from "./mirror-target-suite.ts";

const filtered = <Route extends { input: object }>(route: Route, ...middlewares: object[]) => ({
  ...route,
  input: { ...route.input, middlewares: middlewares.toReversed() },
});
const PUBLIC = { filter: "status == 'public'" };

describe.each(["postgres", "mariadb"] as const)("a filtered mirror of %s", TIMEOUT, (from) => {
  it("has exactly the matching rows, without another copy", async () => {
    const mirror = await createMirror(
      from,
      "sqlite",
      "CREATE TABLE t (id int PRIMARY KEY, status text)",
      "CREATE TABLE keyless (n int, status text)",
      "CREATE TABLE late (id int PRIMARY KEY, status text)",
      ...(from === "postgres" ? ["ALTER TABLE keyless REPLICA IDENTITY FULL"] : []),
      "INSERT INTO t VALUES (1, 'public'), (2, 'public'), (3, 'public'), (4, 'private'), (5, 'private'), (6, 'public')",
      "INSERT INTO keyless VALUES (1, 'public'), (1, 'public'), (2, 'private'), (3, 'public'), (4, 'private')",
      "INSERT INTO late VALUES (1, 'private'), (2, 'private')",
    );
    const route = filtered(mirror.route, PUBLIC);
    const expectEqual = async () => {
      expect(await attempt(route)).toMatchObject({ error: undefined, copies: [] });
      for (const table of ["t", "keyless", "late"]) {
        const expected = await mirror.source.query(`SELECT * FROM ${table} WHERE status = 'public'`);
        expect(await mirror.targetRows(table), table).toEqual(expected.sort());
      }
    };
    await expectEqual();

    await mirror.write(
      "UPDATE t SET status = 'private' WHERE id = 1",
      "DELETE FROM t WHERE id IN (2, 5)",
      "UPDATE t SET id = 13, status = 'private' WHERE id = 3",
      "UPDATE t SET id = 14, status = 'public' WHERE id = 4",
      "UPDATE keyless SET status = CASE n WHEN 2 THEN 'public' ELSE 'private' END WHERE n IN (2, 3)",
      "DELETE FROM keyless WHERE n = 4",
      "UPDATE late SET status = 'secret' WHERE id = 1",
      "UPDATE late SET status = 'public' WHERE id = 2",
    );
    await expectEqual();

    await mirror.write("TRUNCATE TABLE late", "INSERT INTO late VALUES (3, 'public'), (4, 'private')");
    expect((await attempt(route)).error).toBeUndefined();
    expect(await mirror.targetRows("late")).toEqual(["3|public"]);
  });
});

describe("a filtered cursor", TIMEOUT, () => {
  it("warns that a target which upserts keeps the rows that stop matching", async () => {
    const table = "CREATE TABLE t (id int PRIMARY KEY, status text)";
    const mirror = await createMirror(
      "postgres",
      "sqlite",
      table,
      "INSERT INTO t VALUES (1, 'public'), (2, 'private')",
    );
    await mirror.target.query(table);
    await mirror.target.query("CREATE TABLE history (id int, status text)");

    const warnings = async (name: string, output: object) => {
      const cursor = { cursor_column: "id", cursor_id: name, cursor_safety: "none" };
      const input = { sqlx: { url: mirror.source.url, table: "t", ...cursor } };
      const sqlx = { url: mirror.target.url, table: name, columns: "auto", ...output };
      const { error, messages } = await attempt(filtered({ input, output: { sqlx } }, PUBLIC));
      expect(error).toBeUndefined();
      return messages.filter((text) => text.includes("stops matching"));
    };
    expect(await warnings("t", { key: "id" })).toHaveLength(1);
    expect(await warnings("history", {})).toEqual([]);
  });
});

describe("a filtered mirror", TIMEOUT, () => {
  it("treats the rows of a prepared table alike if no source row matches", async () => {
    const table = "CREATE TABLE t (id int PRIMARY KEY, status text)";
    const mirror = await createMirror("postgres", "sqlite", table, "INSERT INTO t VALUES (1, 'private')");
    await mirror.target.query(table);
    await mirror.target.query("INSERT INTO t VALUES (1, 'public'), (9, 'public')");
    const route = filtered(mirror.route, PUBLIC);

    expect((await attempt(route)).error).toMatch("load_mode: replace");
    expect(await mirror.targetRows("t")).toHaveLength(2);

    const output = { sqlx: { ...route.output.sqlx, load_mode: "replace" } };
    expect((await attempt({ ...route, output })).error).toBeUndefined();
    expect(await mirror.targetRows("t")).toEqual([]);
  });

  it("deletes by the key that an earlier step has renamed", async () => {
    const mirror = await createMirror(
      "postgres",
      "sqlite",
      "CREATE TABLE t (id int PRIMARY KEY, state text)",
      "CREATE TABLE late (id int PRIMARY KEY, state text)",
      "INSERT INTO t VALUES (1, 'public'), (2, 'public'), (3, 'public')",
      "INSERT INTO late VALUES (1, 'private'), (2, 'private')",
    );
    const route = filtered(mirror.route, { edit: { rename: { id: "number", state: "status" } } }, PUBLIC);
    expect((await attempt(route)).error).toBeUndefined();

    await mirror.write(
      "UPDATE t SET state = 'private' WHERE id = 1",
      "UPDATE t SET id = 12, state = 'private' WHERE id = 2",
      "DELETE FROM late WHERE id = 1",
      "UPDATE late SET state = 'public'",
    );
    expect(await attempt(route)).toMatchObject({ error: undefined, copies: [] });
    expect(await mirror.target.query("SELECT number, status FROM t")).toEqual(["3|public"]);
    expect(await mirror.target.query("SELECT number, status FROM late")).toEqual(["2|public"]);
  });

  it("never stores a row without a large value that its update omits", async () => {
    const mirror = await createMirror(
      "postgres",
      "sqlite",
      "CREATE TABLE t (id int PRIMARY KEY, status text, n int, body text)",
      "ALTER TABLE t ALTER body SET STORAGE EXTERNAL",
      "INSERT INTO t VALUES (1, 'public', 0, repeat('x', 9000)), (2, 'private', 0, repeat('x', 9000))",
    );
    const route = filtered(mirror.route, PUBLIC);
    const rows = () => mirror.target.query("SELECT id, n, length(body) FROM t ORDER BY id");
    await attempt(route);

    await mirror.write("UPDATE t SET n = 1");
    expect(await attempt(route)).toMatchObject({ error: undefined, copies: [] });
    expect(await rows()).toEqual(["1|1|9000"]);

    await mirror.write("UPDATE t SET status = 'public'");
    expect(await attempt(route)).toMatchObject({
      error: undefined,
      copies: [expect.stringContaining("REPLICA IDENTITY FULL")],
    });
    expect(await rows()).toEqual(["1|1|9000", "2|1|9000"]);
  });
});
