import { describe, expect, it } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import { createDatabase, type Database } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { mirrorsMysqlWithReadOnlyUser, mirrorsPartitions, noticesEmptiedPartitions } from "./read-only-source-suite.ts";
import {
  createReadOnlyMirror,
  dropRoleLater,
  POLL,
  prepareRoute,
  TIMEOUT,
  tryDrain,
  uniqueUser,
  withUser,
} from "./read-only-source.ts";
import { verifyMirror } from "./verify-mirror.ts";

const table = (name: string): string => `CREATE TABLE ${name} (id int PRIMARY KEY, v int)`;

/** The names of the database's replication slots and publications. */
const objectsOf = (source: Database): Promise<string[]> =>
  source.query(`SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND NOT temporary
    UNION ALL SELECT pubname FROM pg_publication ORDER BY 1`);

describe("a mirror over an existing publication", TIMEOUT, () => {
  mirrorsPartitions("postgres", false);
  noticesEmptiedPartitions(false);
  noticesEmptiedPartitions(true);

  it("follows the tables of a list, and leaves the publication to its owner", async () => {
    const mirror = await createReadOnlyMirror(
      "postgres",
      { tables: "public.*,!excluded" },
      ...["kept", "readded", "removed", "added", "excluded"].map(table),
      "CREATE PUBLICATION dba FOR TABLE kept, readded, removed, excluded",
    );
    const { source, target, route } = mirror;
    const first = await tryDrain(route);
    expect(first.error).toBe("");
    expect(first.warnings).toContain("cannot notice the changes of a new table until the publication's owner adds it");
    expect(first.warnings).toContain('not in the publication "dba", and so not mirrored: public.added');
    expect(first.warnings).not.toContain("DROP PUBLICATION");

    await mirror.write(
      "ALTER PUBLICATION dba DROP TABLE readded, removed",
      ...["kept", "readded", "removed", "added", "excluded"].map((name) => `INSERT INTO ${name} VALUES (1, 1)`),
      "ALTER PUBLICATION dba ADD TABLE readded, added",
    );
    expect((await tryDrain(route)).error).toMatch(/public\.removed .* no longer in the publication.*,!public\.removed/);

    Object.assign(mirror.input, { tables: "public.*,!excluded,!public.removed" });
    const second = await tryDrain(route);
    expect(second.error).toBe("");
    expect(second.warnings).not.toContain("copying public.kept again");
    for (const name of ["kept", "readded", "added"]) expect(await mirror.targetRows(name), name).toEqual(["1|1"]);
    expect(await target.query("SELECT to_regclass('excluded')")).toEqual(["NULL"]);

    await mirror.write(table("unpublished"));
    expect(await verifyMirror(mirror, "public.*,!excluded")).toMatchObject([
      { source: "public.added", equal: true },
      { source: "public.kept", equal: true },
      { source: "public.readded", equal: true },
      { source: "public.removed", equal: false, skipReason: "it is no longer in the publication" },
    ]);
    expect(await source.query("SELECT pubname FROM pg_publication")).toEqual(["dba"]);
  });

  it("copies the tables whose changes a publication of a schema has missed for a while", async () => {
    const names = ["moved", "unlogged", "rewritten"];
    const mirror = await createReadOnlyMirror(
      "postgres",
      {},
      "CREATE SCHEMA elsewhere",
      ...names.map(table),
      "CREATE TABLE keyless AS SELECT 1 AS v",
      "INSERT INTO rewritten VALUES (1, 1)",
      "CREATE PUBLICATION dba FOR TABLES IN SCHEMA public",
    );
    await mirror.expectMirrored("rewritten");

    await mirror.write(
      "ALTER TABLE moved SET SCHEMA elsewhere",
      "INSERT INTO elsewhere.moved VALUES (1, 1)",
      "ALTER TABLE elsewhere.moved SET SCHEMA public",
      "ALTER TABLE unlogged SET UNLOGGED",
      "INSERT INTO unlogged VALUES (1, 1)",
      "ALTER TABLE unlogged SET LOGGED",
      "ALTER TABLE rewritten ALTER v TYPE int USING v + 1",
      "ALTER TABLE keyless REPLICA IDENTITY FULL",
      "UPDATE keyless SET v = 2",
      "ALTER TABLE keyless REPLICA IDENTITY DEFAULT",
      "CREATE TABLE later AS SELECT 1 AS v",
    );
    await mirror.expectMirrored(...names, "keyless", "later");

    await mirror.write(
      "ALTER PUBLICATION dba SET (publish = 'insert')",
      "DELETE FROM moved",
      "ALTER PUBLICATION dba SET (publish = 'insert, update, delete, truncate')",
    );
    await mirror.expectMirrored("moved");
  });

  it.each([
    ["FOR ALL TABLES WITH (publish = 'insert, update')", "it does not publish delete, truncate"],
    ["FOR TABLE t WHERE (id > 1)", "a row filter or a column list for public.t"],
    ["FOR TABLE t (id)", "a row filter or a column list for public.t"],
  ])("rejects a publication %s", async (definition, reason) => {
    const mirror = await createReadOnlyMirror("postgres", {}, table("t"), `CREATE PUBLICATION dba ${definition}`);
    expect((await tryDrain(mirror.route)).error).toContain(reason);
    expect(await objectsOf(mirror.source)).toEqual(["dba"]);
  });

  it("is unhealthy while it may not read a new table, and streams the others", async () => {
    const mirror = await createReadOnlyMirror("postgres", {}, table("t"), "CREATE PUBLICATION dba FOR ALL TABLES");
    await mirror.write(`REVOKE pg_read_all_data FROM ${mirror.role}`, `GRANT SELECT ON t TO ${mirror.role}`);
    await mirror.expectMirrored("t");
    const { route } = prepareRoute(mirror.route);
    await route.start();

    await mirror.write("CREATE TABLE later AS SELECT 1 AS v");
    await expect.poll(() => route.status().error, POLL).toContain("may not read public.later");
    await mirror.write("INSERT INTO t VALUES (1, 1)");
    await expect.poll(() => mirror.targetRows("t"), POLL).toEqual(["1|1"]);

    await mirror.write(`GRANT SELECT ON later TO ${mirror.role}`);
    await expect.poll(() => mirror.targetRows("later"), POLL).toEqual(["1"]);
  });
});

describe("a first start that fails", TIMEOUT, () => {
  it("names the existing publication as a way for a role that does not own the tables", async () => {
    const options = { publication: undefined, tables: "*" };
    const { route, source, role } = await createReadOnlyMirror("postgres", options, table("t"));
    expect((await tryDrain(route)).error).toMatch(/permission denied for database.*set publication=name/);

    await source.query(`GRANT CREATE ON DATABASE ${source.name} TO ${role}`);
    expect((await tryDrain(route)).error).toMatch(/must be owner.*set publication=name/);
    expect(await objectsOf(source)).toEqual([]);
  });

  it("leaves nothing in the source if a later table of the target is unsuitable", async () => {
    const writer = uniqueUser();
    dropRoleLater("postgres", writer);
    const rows = ["a", "b"].map((name) => `INSERT INTO ${name} VALUES (1, 1)`);
    const mirror = await createMirror("postgres", "postgres", table("a"), table("b"), ...rows);
    const { source, target, route } = mirror;
    route.output.sqlx.url = withUser(target.url, writer);
    for (const sql of [
      `CREATE ROLE ${writer} LOGIN PASSWORD 'secret'`,
      `ALTER DATABASE ${target.name} OWNER TO ${writer}`,
      `SET ROLE ${writer}`,
      "CREATE TABLE b (id int PRIMARY KEY REFERENCES b)",
    ])
      await target.query(sql);

    expect((await tryDrain(route)).error).toContain("session_replication_role");
    expect(await objectsOf(source)).toEqual([]);

    await target.query("ALTER TABLE b DROP CONSTRAINT b_id_fkey");
    expect((await tryDrain(route)).error).toContain("it has no column v");
    expect(await objectsOf(source)).toEqual([]);

    await target.query("ALTER TABLE b ADD v int");
    await mirror.expectMirrored("a", "b");
  });

  it("leaves no slot if row-level security applies to a later table", async () => {
    const mirror = await createReadOnlyMirror(
      "postgres",
      {},
      ...["a", "b"].flatMap((name) => [table(name), `INSERT INTO ${name} VALUES (1, 1)`]),
      "ALTER TABLE b ENABLE ROW LEVEL SECURITY",
      "CREATE PUBLICATION dba FOR ALL TABLES",
    );
    expect((await tryDrain(mirror.route)).error).toMatch(/may hide rows of public\.b.*BYPASSRLS/);
    expect(await objectsOf(mirror.source)).toEqual(["dba"]);

    await mirror.write(`ALTER ROLE ${mirror.role} BYPASSRLS`);
    await mirror.expectMirrored("a", "b");
  });

  it("keeps the slot once a table is copied", async () => {
    const rows = ["a", "b"].map((name) => `INSERT INTO ${name} VALUES (1, 1)`);
    const { source, target, route } = await createMirror("postgres", "postgres", table("a"), table("b"), ...rows);
    await target.query(table("b"));
    await target.query("INSERT INTO b VALUES (2, 2)");

    expect((await tryDrain(route)).error).toContain("load_mode: replace");
    expect(await objectsOf(source)).toEqual([source.name, source.name, `${source.name}_inserts`]);
  });

  it("removes the slot of a snapshot that could not read a row, and starts again", async () => {
    const statements = [table("t"), "INSERT INTO t VALUES (1, 1)", "CREATE PUBLICATION dba FOR TABLE t"];
    const mirror = await createReadOnlyMirror("postgres", { consume: "capture_all" }, ...statements);
    await mirror.write(`REVOKE pg_read_all_data FROM ${mirror.role}`);
    expect((await tryDrain(mirror.route)).error).toContain("permission denied");
    expect(await objectsOf(mirror.source)).toEqual(["dba"]);

    await mirror.write(`GRANT SELECT ON t TO ${mirror.role}`);
    await mirror.expectMirrored("t");
  });

  it.each([
    ["SELECT", "permission denied for table t"],
    ["ALL", "t_v_check"],
  ])("of capture_all leaves nothing if a writer with %s privileges stores no row", async (privileges, reason) => {
    const writer = uniqueUser();
    dropRoleLater("postgres", writer);
    const mirror = await createMirror("postgres", "postgres", table("t"), "INSERT INTO t VALUES (1, 1), (2, 2)");
    Object.assign(mirror.route.input.postgres_cdc!, { consume: "capture_all" });
    mirror.route.output.sqlx.url = withUser(mirror.target.url, writer);
    for (const sql of [
      `CREATE ROLE ${writer} LOGIN PASSWORD 'secret'`,
      `ALTER DATABASE ${mirror.target.name} OWNER TO ${writer}`,
      "CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v > 1))",
      `GRANT ${privileges} ON t TO ${writer}`,
    ])
      await mirror.target.query(sql);

    expect((await tryDrain(mirror.route)).error).toContain(reason);
    expect(await mirror.targetRows("t")).toEqual([]);
    expect(await objectsOf(mirror.source)).toEqual([]);

    await mirror.target.query("DROP TABLE t");
    await mirror.write("DELETE FROM t WHERE id = 1");
    await mirror.expectMirrored("t");
  });

  it("of capture_all keeps the slot if the target has stored a part of the first batch", async () => {
    const mirror = await createMirror("postgres", "postgres", table("t"), "INSERT INTO t VALUES (1, 1), (2, 2)");
    Object.assign(mirror.route.input.postgres_cdc!, { consume: "capture_all" });
    await mirror.target.query("CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 2))");

    expect((await tryDrain(mirror.route)).error).toContain("t_v_check");
    expect(await mirror.targetRows("t")).toEqual(["1|1"]);

    await mirror.write("DELETE FROM t");
    await mirror.expectMirrored("t");
  });

  it("of capture_all keeps the slot if another target has stored the rejected row", async () => {
    const mirror = await createMirror("postgres", "postgres", table("t"), "INSERT INTO t VALUES (1, 1)");
    Object.assign(mirror.route.input.postgres_cdc!, { consume: "capture_all" });
    await mirror.target.query("CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v > 1))");
    const output = { fanout: [{ file: { path: mirror.dir.file("rows.jsonl") } }, mirror.route.output] };

    expect((await tryDrain({ ...mirror.route, output })).error).toContain("t_v_check");
    expect(await objectsOf(mirror.source)).toHaveLength(3);
  });

  describe("with a long transaction", () => {
    lockServer("postgres-spare");

    it("removes a slot whose creation still waits for a transaction", async () => {
      const { source, route: config } = await createMirror("postgres_spare", "postgres_spare", table("t"));
      const other = await createDatabase("postgres_spare");
      await other.query("BEGIN");
      await other.query("SELECT txid_current()");
      const { route } = prepareRoute(config);
      route.start().catch(() => {});
      await expect.poll(() => objectsOf(source), POLL).toHaveLength(3);

      await route.stop();
      await expect.poll(() => objectsOf(source), POLL).toEqual([]);
      await other.query("COMMIT");
    });
  });
});

mirrorsMysqlWithReadOnlyUser("mariadb");
