import { describe, expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, type Server } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { attempt, inTarget, mirrorTargetSuite, TIMEOUT, withSink } from "./mirror-target-suite.ts";

mirrorTargetSuite("postgres", "sqlite");
mirrorTargetSuite("postgres", "mysql8");
mirrorTargetSuite("mariadb", "mariadb");
mirrorTargetSuite("mariadb", "postgres");

const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v int)";
const create = (to: Server) => createMirror("postgres", to, TABLE, "INSERT INTO t VALUES (1, 10), (2, 20)");
const FIXED = { table: "f", columns: "auto", auto_create_table: true, apply_changes: true };

describe.each(["postgres", "mariadb", "sqlite"] as const)("a mirror into %s", TIMEOUT, (to) => {
  it("does not replace the rows of another source", async () => {
    const first = await create(to);
    const second = await createMirror("postgres", to, TABLE, "INSERT INTO t VALUES (1, 0), (2, 0)");
    const other = { ...second, route: { ...second.route, output: first.route.output } };
    await first.expectMirrored("t");
    for (let run = 0; run < 2; run++)
      expect((await attempt(other.route)).error).toMatch(`it holds the rows of public.t from`);
    expect(await first.targetRows("t")).toEqual(["1|10", "2|20"]);
    expect((await attempt(withSink(other, { load_mode: "replace" }))).error).toBeUndefined();
    expect((await attempt(first.route)).error).toMatch(second.source.name);
    expect(await first.targetRows("t")).toEqual(["1|0", "2|0"]);
  });

  it("follows migrations through a transform", async () => {
    const mirror = await create(to);
    const route = withSink(mirror, {}, { middlewares: [{ edit: { set: { site: "eu" } } }] });
    const rows = async (columns: string) =>
      (await mirror.target.query(`SELECT ${columns} FROM ${mirror.inTarget("t")}`)).sort();
    expect((await attempt(route)).error).toBeUndefined();
    await mirror.write(
      "DELETE FROM t WHERE id = 1",
      "ALTER TABLE t ADD w int DEFAULT 5",
      "ALTER TABLE t ALTER v TYPE text",
      "UPDATE t SET v = 'x'",
    );
    expect((await attempt(route)).error).toBeUndefined();
    expect(await rows("id, v, w, site")).toEqual(["2|x|5|eu"]);
    await mirror.write("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, w)");
    expect((await attempt(route)).error).toMatch("key has changed from (id) to (id, w)");
    await inTarget(mirror, "DROP TABLE $t");
    await mirror.write("INSERT INTO t VALUES (2, 'y', 6)");
    expect((await attempt(route)).error).toBeUndefined();
    expect(await rows("id, v, w")).toEqual(["2|x|5", "2|y|6"]);
  });

  it("writes fixed tables under a switch, and copies nothing for a row that a filter removed", async () => {
    const mirror = await create(to);
    await mirror.write("CREATE TABLE u (k int PRIMARY KEY)", "INSERT INTO u VALUES (1), (2)");
    const sink = (table: string) => ({ sqlx: { ...mirror.route.output.sqlx, ...FIXED, table } });
    const filtered = { ...sink("g"), middlewares: [{ filter: "k > 1" }] };
    const cases = { "public.t": sink("f"), "public.u": filtered, "public.none": sink("h") };
    const route = { ...mirror.route, output: { switch: { metadata_key: "mqb.change.table", cases } } };
    const rows = async () => [
      await mirror.target.query("SELECT * FROM f"),
      await mirror.target.query("SELECT * FROM g"),
    ];
    expect((await attempt(route)).error).toBeUndefined();
    await mirror.write("DELETE FROM t WHERE id = 1", "UPDATE u SET k = 3 WHERE k = 1", "DELETE FROM u WHERE k = 2");
    expect(await attempt(route)).toMatchObject({ error: undefined, copies: [] });
    expect(await rows()).toEqual([["2|20"], ["3"]]);
    await mirror.write("ALTER TABLE t ALTER v TYPE text USING 'x'", "ALTER TABLE u ALTER k TYPE bigint USING 0");
    expect((await attempt(route)).error).toBeUndefined();
    expect(await rows()).toEqual([["2|x"], []]);
  });

  it("adds its first copy to the rows of a fixed table", async () => {
    const mirror = await create(to);
    await inTarget(mirror, "CREATE TABLE f (id int PRIMARY KEY, v int)", "INSERT INTO f VALUES (1, 0), (3, 0), (9, 0)");
    expect((await attempt(withSink(mirror, FIXED))).error).toBeUndefined();
    await mirror.write("INSERT INTO t VALUES (3, 30)");
    expect(await attempt(withSink(mirror, FIXED))).toMatchObject({ error: undefined, copies: [] });
    expect((await mirror.target.query("SELECT * FROM f")).sort()).toEqual(["1|10", "2|20", "3|30", "9|0"]);
  });

  it("takes a missing row for no evidence after a row was dropped", async () => {
    const mirror = await create(to);
    await inTarget(mirror, "CREATE TABLE $t (id int PRIMARY KEY, v int NOT NULL)");
    const route = { ...mirror.route, on_error: "drop" };
    await mirror.expectMirrored("t");
    await mirror.write("INSERT INTO t VALUES (3, NULL)");
    await attempt(route);
    await mirror.write("DELETE FROM t WHERE id <> 1");
    expect(await attempt(route)).toMatchObject({ error: undefined, copies: [] });
    expect(await mirror.targetRows("t")).toEqual(["1|10"]);
  });
});

describe("a trigger on a PostgreSQL target", TIMEOUT, () => {
  const TRIGGER = [
    "CREATE FUNCTION zero() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v = 0; RETURN NEW; END'",
    "CREATE TRIGGER zero BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION zero()",
  ];

  it("stops a mirror that may not suspend it, unless it is enabled for replicas", async () => {
    const admin = await createDatabase("postgres");
    const role = `${admin.name}_user`;
    await admin.query(`CREATE ROLE ${role} LOGIN PASSWORD 'p'`);
    onTestFinished(async () => void (await admin.query(`DROP ROLE ${role}`)));
    const mirror = await create("postgres");
    await inTarget(mirror, `ALTER DATABASE ${mirror.target.name} OWNER TO ${role}`);
    const route = withSink(mirror, {
      url: Object.assign(new URL(mirror.target.url), { username: role, password: "p" }).href,
    });
    expect((await attempt(route)).error).toBeUndefined();
    await inTarget(mirror, ...TRIGGER);
    await mirror.write("UPDATE t SET v = 11 WHERE id = 1");
    expect((await attempt(route)).error).toMatch(/public\.t: it has the trigger zero.*GRANT SET ON PARAMETER/);
    expect(await mirror.targetRows("t")).toEqual(["1|10", "2|20"]);
    await inTarget(mirror, "ALTER TABLE t ENABLE ALWAYS TRIGGER zero");
    expect((await attempt(route)).error).toBeUndefined();
    expect(await mirror.targetRows("t")).toEqual(["1|0", "2|0"]);
  });

  it("fires, with a warning, in a route that is not a mirror", async () => {
    const mirror = await create("postgres");
    await mirror.write("CREATE PUBLICATION p FOR TABLE t");
    await inTarget(mirror, TABLE, ...TRIGGER);
    const { messages } = await attempt({
      ...withSink(mirror, { ...FIXED, table: "t" }),
      input: cdcInput(mirror.source, mirror.dir),
    });
    expect(messages.join()).toMatch(/the trigger zero of .* fires for each change/);
    expect(await mirror.targetRows("t")).toEqual(["1|0", "2|0"]);
  });
});
