// Without `apply_changes`, the long form inserts change events. A route that has applied them before must not lose any.
import { TempDir } from "@mqb/testkit";
import { describe, type TestContext, test } from "vitest";
import { type Endpoint, Lab } from "./lab.ts";
import { captured } from "./long-form/changes.ts";
import { clickhouse, mongodb } from "./servers.ts";

type Source = Awaited<ReturnType<typeof captured>>;

interface Target {
  output(options?: object): Endpoint;
  /** The rows as `id|v`. */
  rows(): Promise<string[]>;
}

async function table(_: Lab, { db }: Source): Promise<Target> {
  await db.query("CREATE TABLE copied (id int PRIMARY KEY, v text)");
  return {
    output: (options) => ({ sqlx: { url: db.url, table: "copied", columns: "auto", ...options } }),
    rows: () => db.query("SELECT id, v FROM copied ORDER BY id"),
  };
}

/** The collection starts with many documents of an application. */
const collection = (own: object) => async (lab: Lab) => {
  const { collection: documents, endpoint } = await mongodb(lab);
  await documents.insertMany(Array.from({ length: 500 }, () => ({ isOther: true })));
  return {
    output: (options?: object) => endpoint({ format: "raw", ...own, ...options }),
    rows: async () => (await documents.find({ isOther: null }).sort("id").toArray()).map(({ id, v }) => `${id}|${v}`),
  };
};

async function versionedTable(lab: Lab): Promise<Target> {
  const columns = "id Int32, v String, _version UInt128, _deleted UInt8";
  const create = `CREATE TABLE t (${columns}) ENGINE = ReplacingMergeTree(_version, _deleted) ORDER BY id`;
  const { query, endpoint } = await clickhouse(lab, create);
  return { output: endpoint, rows: () => query("SELECT id, v FROM t FINAL ORDER BY id") };
}

/** Runs a route that has delivered the rows 1 and 2 with these options. */
async function afterFirstRun(
  { expect, onTestFinished }: TestContext,
  open: (lab: Lab, source: Source) => Promise<Target>,
  options: object,
) {
  const lab = new Lab("mqb", await TempDir.create());
  onTestFinished(() => lab.close());
  const source = await captured(lab, [], ["INSERT INTO t VALUES (1, 'a'), (2, 'b')"]);
  const target = await open(lab, source);
  const drain = (own?: object, route?: object) => lab.drain(source.input(), target.output(own), route);

  expect(await drain(options), lab.log).toBe("ends");
  return { lab, change: source.db.query, rows: target.rows, drain };
}

describe.concurrent("a former mirror", () => {
  test.for([
    ["table", table],
    ["collection", collection({})],
    ["ClickHouse table", versionedTable],
  ] as const)("in a %s does not start, and continues with apply_changes", async ([, open], context) => {
    const { expect } = context;
    const { lab, change, rows, drain } = await afterFirstRun(context, open, { apply_changes: true });
    await change("UPDATE t SET v = 'c' WHERE id = 1; DELETE FROM t WHERE id = 2");

    expect([await drain(), await rows()]).toEqual(["fails", ["1|a", "2|b"]]);
    expect(lab.log).toContain("holds the current rows of a change stream");
    expect([await drain({ apply_changes: true }), await rows()], lab.log).toEqual(["ends", ["1|c"]]);
  });
});

describe.concurrent.for([
  ["table with a primary key", table],
  ["collection with id_field", collection({ id_field: "id" })],
] as const)("a %s that has only inserted", ([, open]) => {
  test.for([
    ["update", "UPDATE t SET v = 'c' WHERE id = 1", ["1|c", "2|b"]],
    ["delete", "DELETE FROM t WHERE id = 2", ["1|a"]],
  ] as const)("stops at the first %s, which stays at the source", async ([operation, statement, applied], context) => {
    const { expect } = context;
    const { lab, change, rows, drain } = await afterFirstRun(context, open, {});
    await change(statement);

    expect(await drain()).toBe("fails");
    expect(lab.log).toContain(`the ${operation} is inserted as a new record`);
    expect([await drain({ apply_changes: true }), await rows()], lab.log).toEqual(["ends", applied]);
  });

  test("keeps an update as a dead letter", async (context) => {
    const { lab, change, drain } = await afterFirstRun(context, open, {});
    await change("UPDATE t SET v = 'c' WHERE id = 1");

    context.expect(await drain({}, { dead_letter: { file: { path: "dead" } } }), lab.log).toBe("ends");
    context.expect(lab.envelopes("dead").map(({ payload }) => payload)).toEqual(['{"id":1,"v":"c"}']);
  });
});
