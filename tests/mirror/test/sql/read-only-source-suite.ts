import { createBridge } from "@mqb/core";
import { recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { registry, type Server } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { createReadOnlyMirror, recipeStatements, TIMEOUT, tryDrain, uniqueUser, withUser } from "./read-only-source.ts";

export function mirrorsPartitions(server: Server, viaRoot: boolean): void {
  it(`mirrors partitioned tables of ${server} with publish_via_partition_root = ${viaRoot}`, TIMEOUT, async () => {
    const mirror = await createReadOnlyMirror(
      server,
      {},
      "CREATE TABLE parted (id int PRIMARY KEY, v text) PARTITION BY RANGE (id)",
      "CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10)",
      "CREATE TABLE reordered (v text, id int NOT NULL)",
      "ALTER TABLE parted ATTACH PARTITION reordered FOR VALUES FROM (10) TO (20)",
      "INSERT INTO parted VALUES (1, 'a'), (2, 'b'), (11, 'c')",
      "CREATE SCHEMA logs",
      "CREATE TABLE logs.keyless (id int, day int) PARTITION BY LIST (day)",
      ...[1, 2].map(
        (day) => `CREATE TABLE logs.day${day} PARTITION OF logs.keyless (PRIMARY KEY (id)) FOR VALUES IN (${day})`,
      ),
      `CREATE PUBLICATION dba FOR ALL TABLES WITH (publish_via_partition_root = ${viaRoot})`,
    );
    const { target, route } = mirror;
    const keyless = () => target.query("SELECT * FROM logs.keyless ORDER BY 1, 2");
    await mirror.expectMirrored("parted");

    await mirror.write(
      "INSERT INTO parted VALUES (3, 'd'), (12, 'e')",
      "UPDATE parted SET id = 13 WHERE id = 1",
      "UPDATE parted SET v = 'f' WHERE id = 11",
      "DELETE FROM parted WHERE id = 2",
      "INSERT INTO logs.keyless VALUES (1, 1), (1, 2)",
    );
    const streamed = await tryDrain(route);
    expect(streamed.error).toBe("");
    expect(streamed.warnings).not.toContain(" again: ");
    expect(await mirror.targetRows("parted")).toEqual(["11|f", "12|e", "13|a", "3|d"]);
    expect(await keyless()).toEqual(["1|1", "1|2"]);

    await mirror.write(
      "TRUNCATE low",
      "CREATE TABLE high PARTITION OF parted FOR VALUES FROM (20) TO (30)",
      "INSERT INTO parted VALUES (21, 'g')",
      "DELETE FROM logs.keyless WHERE day = 1",
    );
    await mirror.expectMirrored("parted");
    expect(await keyless()).toEqual(["1|2"]);
    expect(await target.query("SELECT to_regclass('low')")).toEqual(["NULL"]);
  });
}

/** Lets a mirror read the catalog without delivering a change. */
async function openAndClose(input: object): Promise<void> {
  const bridge = createBridge({ registry, log: recordingLogger() });
  try {
    await (await bridge.openConsumer(input)).close();
  } finally {
    await bridge.stop();
  }
}

export function noticesEmptiedPartitions(viaRoot: boolean): void {
  it(`notices a new partition that was truncated with publish_via_partition_root = ${viaRoot}`, TIMEOUT, async () => {
    const names = ["apart", "together", "refilled", "later", "attached", "dropped", "detached", "unused"];
    const mirror = await createReadOnlyMirror(
      "postgres",
      {},
      ...names.map((name) => `CREATE TABLE ${name} (id int PRIMARY KEY) PARTITION BY RANGE (id)`),
      `CREATE PUBLICATION dba FOR ALL TABLES WITH (publish_via_partition_root = ${viaRoot})`,
    );
    await mirror.expectMirrored(...names);

    // The catalog shows only a new, empty partition. Within one transaction, it even keeps its storage.
    const steps = (name: string): string[] => [
      `CREATE TABLE ${name}_all PARTITION OF ${name} DEFAULT`,
      `INSERT INTO ${name} VALUES (1)`,
      `TRUNCATE ${name}_all`,
    ];
    await mirror.write(...steps("apart"));
    const transactions = [
      steps("together"),
      [...steps("refilled"), "INSERT INTO refilled VALUES (2)"],
      steps("later"),
      [
        "CREATE TABLE attached_all (id int NOT NULL)",
        "ALTER TABLE attached ATTACH PARTITION attached_all DEFAULT",
        ...steps("attached").slice(1),
      ],
      [...steps("dropped").slice(0, 2), "DROP TABLE dropped_all"],
      [...steps("detached").slice(0, 2), "ALTER TABLE detached DETACH PARTITION detached_all"],
      steps("unused").slice(0, 1),
    ];
    for (const statements of transactions) await mirror.write("BEGIN", ...statements, "COMMIT");

    // The mirror finds the partitions empty, and they get rows before its stream reaches these transactions.
    await openAndClose(mirror.route.input);
    await mirror.write("INSERT INTO later VALUES (2)", "INSERT INTO unused VALUES (2)");

    const { error, warnings } = await tryDrain(mirror.route);
    expect(error).toBe("");
    expect(warnings).not.toContain("copying public.unused again");
    for (const name of names)
      expect.soft(await mirror.targetRows(name), name).toEqual(await mirror.source.query(`SELECT * FROM ${name}`));
  });
}

export function mirrorsMysqlWithReadOnlyUser(server: Server): void {
  it(`mirrors ${server} with the recipe's grants while a table without a key is written`, TIMEOUT, async () => {
    const user = uniqueUser();
    const mirror = await createMirror(
      server,
      "postgres",
      "CREATE TABLE parent (id int PRIMARY KEY)",
      "CREATE TABLE child (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE)",
      "CREATE TABLE keyless (n int)",
      "INSERT INTO parent VALUES (1), (2)",
      "INSERT INTO child VALUES (1, 1), (2, 2)",
    );
    const { source, route } = mirror;
    await mirror.write(...recipeStatements("MySQL", user).map((line) => line.replace("shop", source.name)));
    onTestFinished(async () => void (await source.query(`DROP USER ${user}`)));
    route.input.mysql_cdc!.url = withUser(source.url, user);

    let isCopying = true;
    const first = tryDrain(route).finally(() => (isCopying = false));
    for (let n = 0; isCopying && n < 2000; n++) await mirror.write(`INSERT INTO keyless VALUES (${n})`);
    expect((await first).error).toBe("");

    await mirror.write("DELETE FROM parent WHERE id = 1", "ALTER TABLE parent ADD v int DEFAULT 7");
    await mirror.expectMirrored("parent", "child", "keyless");
  });
}
