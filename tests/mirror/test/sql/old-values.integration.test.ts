import { readFile } from "node:fs/promises";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { runCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { createDatabase, drain } from "../../../sql/test/databases.ts";

it.each(["postgres", "mariadb"] as const)("%s adds the old row to updates and deletes on request", async (server) => {
  const isPostgres = server === "postgres";
  const binary = isPostgres ? "bytea" : "blob";
  const source = await createDatabase(
    server,
    `CREATE TABLE t (id bigint PRIMARY KEY, price decimal(10, 2), note text, bytes ${binary})`,
    "CREATE TABLE plain (id int PRIMARY KEY, n int)",
    ...(isPostgres ? ["ALTER TABLE t REPLICA IDENTITY FULL"] : []),
  );
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const read = async (
    name: string,
    options: object,
  ): Promise<{ payload: unknown; metadata: Record<string, string> }[]> => {
    const common = {
      url: source.url,
      tables: "*",
      consume: "capture_new",
      checkpoint_store: dir.file(`${name}.json`),
      ...options,
    };
    const input = isPostgres
      ? { postgres_cdc: { ...common, slot_name: `${source.name}_${name}`, value_format: "standard" } }
      : { mysql_cdc: { ...common, cursor_id: name } };
    await drain({ input, output: { file: { path: dir.file(name), format: "json" } } });
    const text = await readFile(dir.file(name), "utf8").catch(() => "");
    return text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
  };
  const readBoth = async () => [await read("on", { old_values: true }), await read("off", {})] as const;
  await readBoth();
  // PostgreSQL stores this value out of line, and omits it from the new row of an update.
  const note = Array.from({ length: 600 }, (_, n) => Math.sin(n).toString(36).slice(3)).join("");
  for (const statement of [
    `INSERT INTO t VALUES (9007199254740993, 1.50, '${note}', 'a')`,
    "UPDATE t SET price = NULL",
    "UPDATE t SET id = 2",
    "DELETE FROM t",
    "INSERT INTO plain VALUES (1, 1)",
    "UPDATE plain SET n = 2",
  ])
    await source.query(statement);

  const [on, off] = await readBoth();
  const row = (id: string, price: string) => `{"id":${id},"price":${price},"note":"${note}","bytes":"61"}`;
  expect(on.map(({ metadata }) => metadata["mqb.change.old_row"])).toEqual([
    undefined,
    row("9007199254740993", '"1.50"'),
    row("9007199254740993", "null"),
    row("2", "null"),
    undefined,
    isPostgres ? undefined : '{"id":1,"n":1}',
  ]);
  expect(on[2]!.metadata[isPostgres ? "postgres.key" : "mysql.key"]).toBe("[2]");
  expect(off.map(({ payload }) => payload)).toEqual(on.map(({ payload }) => payload));
  expect(off.filter(({ metadata }) => "mqb.change.old_row" in metadata)).toEqual([]);
});

it.each(["tables=t", "publication=p", "publication=p&consume=mirror"])(
  "names the partitions that log no old rows with %s",
  async (selection) => {
    const source = await createDatabase(
      "postgres",
      "CREATE TABLE t (id int PRIMARY KEY, v text) PARTITION BY RANGE (id)",
      "CREATE TABLE ready PARTITION OF t FOR VALUES FROM (0) TO (10)",
      "CREATE TABLE middle PARTITION OF t FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (id)",
      "CREATE TABLE leaf PARTITION OF middle FOR VALUES FROM (10) TO (20)",
      "ALTER TABLE t REPLICA IDENTITY FULL",
      "ALTER TABLE ready REPLICA IDENTITY FULL",
      "CREATE PUBLICATION p FOR TABLE t WITH (publish_via_partition_root)",
    );
    await using dir = await TempDir.create();
    const options = `${selection}&slot_name=${source.name}&old_values=true&checkpoint_store=position.json`;
    const from = `${source.url.replace(":", "-cdc:")}?${options}`;
    const remedy = async () => {
      const { code, stderr } = await runCli(dir.path, "copy", from, "null:", "--drain", WAIT_FOR_SLOT);
      expect(code, stderr).toBe(0);
      return /public\.t have no old row.*?; run (.*)/.exec(stderr)?.[1];
    };

    const statements = 'ALTER TABLE "public"."leaf" REPLICA IDENTITY FULL';
    expect(await remedy()).toBe(statements);
    await source.query(statements);
    expect(await remedy()).toBeUndefined();
  },
);
