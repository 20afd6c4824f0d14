/** Fields that a message omits, and fields that have only been null so far. */
import { appendFileSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import kafkajs from "kafkajs";
import { type Document, MongoClient } from "mongodb";
import { afterAll, describe, expect, it } from "vitest";
import {
  clickhouseDatabase,
  type Database,
  mysqlDatabase,
  postgresDatabase,
  sqliteDatabase,
  uniqueName,
} from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const [postgres, mariadb, clickhouse] = await Promise.all([postgresDatabase(), mysqlDatabase(), clickhouseDatabase()]);
const mongoClient = await MongoClient.connect(serverUrl("MONGODB"));
const mongo = mongoClient.db(uniqueName());
const kafka = new kafkajs.Kafka({
  brokers: [serverUrl("KAFKA")],
  logLevel: kafkajs.logLevel.NOTHING,
  retry: { retries: 20 },
});
const [admin, producer] = [kafka.admin(), kafka.producer({ idempotent: true, maxInFlightRequests: 1 })];
await Promise.all([admin.connect(), producer.connect()]);
afterAll(async () => {
  await mongo.dropDatabase();
  await Promise.all([mongoClient.close(), admin.disconnect(), producer.disconnect()]);
});

type Row = Document & { _id: number };

interface Source {
  readonly uri: string;
  /** Stores each row in the place of the one with its `_id`. */
  put(...rows: Row[]): Promise<void>;
}

async function topic(options = ""): Promise<Source> {
  const name = uniqueName();
  await admin.createTopics({ topics: [{ topic: name, numPartitions: 1 }], waitForLeaders: false });
  return {
    uri: `kafka://${serverUrl("KAFKA")}/${name}${options}`,
    async put(...rows) {
      const messages = rows.map((row) => ({ key: `${row._id}`, value: JSON.stringify(row) }));
      await producer.send({ topic: name, messages });
    },
  };
}

async function collection(): Promise<Source> {
  const name = uniqueName();
  return {
    uri: `${serverUrl("MONGODB")}/${mongo.databaseName}?collection=${name}`,
    async put(...rows) {
      for (const row of rows) await mongo.collection<Row>(name).replaceOne({ _id: row._id }, row, { upsert: true });
    },
  };
}

const CHANGE_SOURCES = [
  { from: "MongoDB", openSource: collection },
  { from: "keyed Kafka records", openSource: () => topic("?key_field=_id") },
];
const SQL_TARGETS = [
  { to: "PostgreSQL", connect: (): Database => postgres },
  { to: "MariaDB", connect: (): Database => mariadb },
  { to: "SQLite", connect: (path: string): Database => sqliteDatabase(path) },
];
const TARGETS = [...SQL_TARGETS, { to: "ClickHouse", connect: (): Database => clickhouse }];

async function setUp(connect: (path: string) => Database, source: Source, options = "") {
  const shell = await createShell();
  const [database, table] = [connect(shell.dir.file("out.db")), uniqueName()];
  const command = `mqb copy '${source.uri}' '${database.url}?table=${table}${options}' --drain`;
  return {
    shell,
    command,
    /** `@` stands for the table. NULL is an empty string. */
    sql: async (statements: string) =>
      (await database.run(statements.replaceAll("@", table))).map((row) => row.replaceAll("\\N", "")),
    /** Each call is a new run. Returns its log. */
    async deliver(...rows: Row[]) {
      await source.put(...rows);
      return (await shell.succeed(`${command} --resume`)).stderr;
    },
  };
}

describe.each(SQL_TARGETS)("an absent field in $to", ({ connect }) => {
  describe.each(CHANGE_SOURCES)("from $from", ({ openSource }) => {
    it("clears the columns that the stream has written, and no other", async () => {
      const { deliver, sql } = await setUp(connect, await openSource());
      // MongoDB describes the type of a date, so its column is not an inferred one.
      await deliver({ _id: 1, name: "a", phone: "555", born: new Date(0) }, { _id: 2, name: "b", phone: "556" });
      await deliver({ _id: 1, name: "a", city: "Bonn" }, { _id: 2, zip: "x" }, { _id: 2, name: "b" });
      expect(await sql("SELECT name, phone, born, city, zip FROM @ ORDER BY _id")).toEqual(["a,,,Bonn,", "b,,,,"]);

      await sql("ALTER TABLE @ ADD note text; UPDATE @ SET note = 'mine'");
      await deliver({ _id: 1, name: "c" }, { _id: 2, phone: "557" });
      expect(await sql("SELECT name, phone, city, note FROM @ ORDER BY _id")).toEqual(["c,,,mine", ",557,,mine"]);
    });

    it("clears them in a table that the user has created, or restores their defaults", async () => {
      const { deliver, sql } = await setUp(connect, await openSource());
      await sql(`CREATE TABLE @ (_id bigint PRIMARY KEY, phone text, tier varchar(9) NOT NULL DEFAULT 'free',
        note varchar(9) DEFAULT 'new')`);
      await deliver({ _id: 1, phone: "555", tier: "gold" }, { _id: 2, phone: "556", tier: "gold" });
      await sql("UPDATE @ SET note = 'mine'");

      await deliver({ _id: 1 }, { _id: 3 });
      const rows = await sql("SELECT phone, tier, note FROM @ ORDER BY _id");
      expect(rows).toEqual([",free,mine", "556,gold,mine", ",free,new"]);
    });

    it("keeps the columns of another stream", async () => {
      const [people, scores] = [await openSource(), await openSource()];
      const { shell, command, deliver, sql } = await setUp(connect, people);
      const deliverScore = async (row: Row) => {
        await scores.put(row);
        await shell.succeed(`${command.replace(people.uri, scores.uri)} --resume`);
      };

      await deliver({ _id: 1, name: "a", phone: "555" });
      await deliverScore({ _id: 1, score: 5, badge: "x" });
      await deliver({ _id: 1, name: "b" });
      await deliverScore({ _id: 1, score: 6 });
      expect(await sql("SELECT name, phone, score, badge FROM @")).toEqual(["b,,6,"]);
    });

    it("clears the columns that an earlier release has created", async () => {
      const { deliver, sql } = await setUp(connect, await openSource());
      await deliver({ _id: 1, phone: "555" });
      await sql(`DELETE FROM mqb_tables WHERE table_name LIKE '@ (%';
        UPDATE mqb_tables SET record = replace(record, ',"tracksStreams":true', '') WHERE table_name = '@'`);

      await deliver({ _id: 1 });
      expect(await sql("SELECT _id, phone FROM @")).toEqual(["1,"]);
    });
  });

  it("clears extra_column", async () => {
    const { deliver, sql } = await setUp(connect, await topic("?key_field=_id"), "&extra_column=rest");
    await deliver({ _id: 1 });
    await deliver({ _id: 1, a: 1 }, { _id: 2, a: 1 });
    await deliver({ _id: 1 });
    expect(await sql("SELECT _id FROM @ WHERE rest IS NOT NULL")).toEqual(["2"]);
  });

  it("keeps its value in a column that a route without change events has created", async () => {
    const [names, scores] = [await topic(), await collection()];
    const { shell, command, deliver, sql } = await setUp(connect, scores, "&key=_id");
    await names.put({ _id: 1, name: "a" });
    await shell.succeed(`${command.replace(scores.uri, names.uri)} --resume`);

    await deliver({ _id: 1, score: 5 });
    expect(await sql("SELECT name, score FROM @")).toEqual(["a,5"]);
  });

  it("keeps its value in an ordinary upsert", async () => {
    const { deliver, sql } = await setUp(connect, await topic(), "&key=_id");
    await deliver({ _id: 1, name: "a", phone: "555" });
    await deliver({ _id: 1, name: "b" });
    expect(await sql("SELECT name, phone FROM @")).toEqual(["b,555"]);
  });
});

it.each([
  { step: "--handler step.mjs", keeps: "what it derives from an unchanged column", fields: "size", expected: "t,5000" },
  { step: "", keeps: "only the unchanged column", fields: "data_phone", expected: "t," },
])("an update through flatten $step keeps $keeps", async ({ step, fields, expected }) => {
  const [source, target] = [uniqueName(), uniqueName()];
  const { dir, succeed } = await createShell();
  await dir.write(
    "step.mjs",
    "export default (message) => ({ ...message.json(), size: message.json().body?.length });",
  );
  const from = `${postgres.url.replace(":", "-cdc:")}?tables=${source}&checkpoint_store=position.json|flatten`;
  const copy = () => succeed(`mqb copy '${from}' '${postgres.url}?table=${target}' ${step} --drain`);
  await postgres.run(`CREATE TABLE ${source} (id int PRIMARY KEY, data jsonb, body text);
    ALTER TABLE ${source} ALTER body SET STORAGE EXTERNAL;
    INSERT INTO ${source} VALUES (1, '{"name":"a","phone":"555"}', repeat('t', 5000))`);
  await copy();

  await postgres.run(`UPDATE ${source} SET data = data - 'phone'`);
  await copy();
  expect(await postgres.run(`SELECT left(body, 1), ${fields} FROM ${target}`)).toEqual([expected]);
});

it("clears a nested field that a document loses, without a warning about the flattened key", async () => {
  const { deliver, sql } = await setUp(() => postgres, await collection(), "|flatten");
  await deliver({ _id: 1, contact: { name: "a", phone: "555" } });
  expect(await deliver({ _id: 1, contact: { name: "b" } })).not.toContain("unique");
  expect(await sql("SELECT contact_name, contact_phone FROM @")).toEqual(["b,"]);
});

describe.each(TARGETS)("a field that starts as null in $to", ({ to, connect }) => {
  const isClickHouse = to === "ClickHouse";
  /** As text, 9.5 would be the greatest value. */
  const greatest = async (sql: (text: string) => Promise<string[]>, column: string) =>
    Number((await sql(`SELECT max(${column}) FROM @`))[0]);

  it.each([{ from: "Kafka", openSource: () => topic() }, ...CHANGE_SOURCES])(
    "gets the type of its first value from $from",
    async ({ from, openSource }) => {
      const { deliver, sql } = await setUp(connect, await openSource(), isClickHouse ? "" : "&key=_id");
      await deliver({ _id: 1, temp: null });
      await deliver({ _id: 2, temp: null, wind: null });
      await expect(sql("SELECT temp FROM @")).rejects.toThrow(/temp/);

      await deliver({ _id: 3, temp: null }, { _id: 3, temp: 9.5, wind: null }, { _id: 4, temp: 100, wind: null });
      await deliver({ _id: 5, wind: 9.5 }, { _id: 6, wind: 100 });
      expect([await greatest(sql, "temp"), await greatest(sql, "wind")]).toEqual([100, 100]);

      // Ordinary messages are only appended to ClickHouse.
      if (isClickHouse && from === "Kafka") return;
      await deliver({ _id: 4, temp: null }, { _id: 7, rain: null }, { _id: 7, rain: 1 }, { _id: 7, rain: null });
      const rows = `SELECT _id FROM @ ${isClickHouse ? "FINAL" : ""} WHERE temp IS NOT NULL OR rain IS NOT NULL`;
      expect(await sql(rows)).toEqual(["3"]);
    },
  );

  it("gets it in a copy that cannot read ahead, which can be repeated", async () => {
    const source = await topic();
    const { shell, command, sql } = await setUp(connect, source, `${isClickHouse ? "" : "&key=_id"}|edit?set.a=b`);
    await source.put(...[null, 9.5, 100].map((temp, _id) => ({ _id, temp, wind: null })));

    for (let run = 0; run < 2; run++) await shell.succeed(`${command} --batch-size 1 --concurrency 1`);
    expect(await greatest(sql, "temp")).toBe(100);
  });

  it("gets it in a route that follows a CSV file", async () => {
    const { dir, start } = await createShell();
    const [database, table] = [connect(dir.file("out.db")), uniqueName()];
    const sql = (text: string) => database.run(text.replace("@", table));
    const hasRows = (count: number) => async () => (await sql("SELECT id FROM @").catch(() => [])).length === count;
    await dir.write("in.csv", "id,temp\n1,\n");
    await dir.write("mqb.yaml", `routes: { r: { from: in.csv, to: "${database.url}?table=${table}" } }`);

    start("mqb run --no-metrics");
    await eventually(hasRows(1), "the first row", 60_000);
    appendFileSync(dir.file("in.csv"), "2,9.5\n3,100\n");
    await eventually(hasRows(3), "the other rows", 60_000);
    expect(await greatest(sql, "temp")).toBe(100);
  });

  it("gets it after a restart if all other columns have declared types", async () => {
    const source = uniqueName();
    const uri = `${postgres.url}?table=${source}&cursor_column=_id&checkpoint_store=position.json|edit?compute.temp=n`;
    const put = async (...rows: Row[]) => {
      for (const { _id, n } of rows) await postgres.run(`INSERT INTO ${source} VALUES (${_id}, ${n})`);
    };
    await postgres.run(`CREATE TABLE ${source} (_id int PRIMARY KEY, n int)`);
    const { deliver, sql } = await setUp(connect, { uri, put });

    await deliver({ _id: 1, n: null });
    await deliver({ _id: 2, n: null });
    await deliver({ _id: 3, n: 9 }, { _id: 4, n: 100 });
    expect(await greatest(sql, "temp")).toBe(100);
  });

  it.each(["", "|edit?set.a=b"])("gets a text column in a one-time copy of 'in.jsonl%s'", async (step) => {
    const { shell, command, sql } = await setUp(connect, { uri: `in.jsonl${step}`, put: async () => {} });
    await shell.dir.write("in.jsonl", '{"id":1,"temp":null}\n');
    await shell.succeed(command);
    expect(await sql("SELECT id, temp FROM @")).toEqual(["1,"]);
  });
});

it("gives a computed field of a mirror the type of its first value, also after a new copy", async () => {
  const [source, target] = [uniqueName(), uniqueName()];
  const { succeed } = await createShell();
  const from = `${postgres.url.replace(":", "-cdc:")}?tables=${source}&checkpoint_store=position.json`;
  const apply = async (statements: string) => {
    await postgres.run(statements.replaceAll("@", source));
    await succeed(`mqb copy '${from}' '${postgres.url}?table=${target}|edit?compute.temp=n' --drain`);
  };

  await apply("CREATE TABLE @ (id int PRIMARY KEY, n int); INSERT INTO @ VALUES (1, NULL)");
  await apply("ALTER TABLE @ ADD flag boolean NOT NULL DEFAULT false; INSERT INTO @ VALUES (2, NULL)");
  await apply("INSERT INTO @ VALUES (3, 9), (4, 100)");
  expect(await postgres.run(`SELECT count(*), max(temp) FROM ${target}`)).toEqual(["4,100"]);
});
