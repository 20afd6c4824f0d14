import { mkdirSync, readdirSync, statSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import { type Claim, claim, csv, type Endpoint, type Lab, OUT, same, through } from "../lab.ts";
import { kafka, postgres } from "../servers.ts";

const store = (lab: Lab, options: object = {}): Endpoint => ({
  object_store: { url: `file://${lab.dir.file("store")}`, ...options },
});

/** The keys of all objects that have content, including hidden ones. Dates and generated ids are replaced. */
function objects(lab: Lab): string[] {
  const keys = readdirSync(lab.dir.file("store"), { recursive: true, encoding: "utf8" }).filter((key) => {
    const stats = statSync(lab.dir.file("store", key), { throwIfNoEntry: false });
    return stats?.isFile() && stats.size > 0;
  });
  const generic = (key: string) =>
    key
      .replace(/^\d{4}\/\d\d\/\d\d\//, "DATE/")
      .replace(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/, "ID")
      .replace(lab.name, "TOPIC");
  return keys.sort().map(generic);
}

const part = (name: string, first: number, last: number, extension = "jsonl"): string =>
  `part-${name}-0000000000-${String(first).padStart(20, "0")}-${String(last).padStart(20, "0")}.${extension}`;

/** A table with the ids 1 to 4, and a cursor that stores no position. */
async function orders(lab: Lab) {
  const database = await postgres(
    lab,
    "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1), (2), (3), (4)",
  );
  const cursor = (options: object = {}): Endpoint => ({
    sqlx: { url: database.url, table: "orders", cursor_column: "id", ...options },
  });
  return { database, cursor };
}

/** Drains the table into the output, and returns the objects. */
const archive =
  (output: (lab: Lab) => Endpoint, inputSteps: object[] = []) =>
  async (lab: Lab) => {
    const { cursor } = await orders(lab);
    return [await lab.drain(through(cursor(), ...inputSteps), output(lab)), ...objects(lab)];
  };

/** The routes of an archive that is handed over after four of eight rows. */
export async function handover(lab: Lab) {
  const { database, cursor } = await orders(lab);
  const position = (name: string) => ({ cursor_id: name, checkpoint_store: `file://${lab.dir.file(`${name}.json`)}` });
  return {
    table: cursor(position("writer")),
    reader: store(lab, position("reader")),
    addSecondHalf: () => database.query("INSERT INTO orders VALUES (5), (6), (7), (8)"),
  };
}

export const EIGHT_ROWS = [1, 2, 3, 4, 5, 6, 7, 8].map((id) => `{"id":${id}}`);

/** Restores what mq-bridge 1.2.0 left after it had written and read the first half. Only the directory differs. */
function restoreFirstHalf(lab: Lab): void {
  const folder = lab.dir.file("store");
  const [first, second] = [part("sqlx-orders", 1, 2), part("sqlx-orders", 3, 4)];
  const checkpoint = (key: string, source: string, value: string): string =>
    JSON.stringify({ [key]: JSON.stringify({ mqb_checkpoint: 1, source, value, updated_at_ms: 1799071653815 }) });

  lab.write(
    `store/${first}`,
    String.raw`{"message_id":"01a2e106-df13-705d-9cb1-0b9f93aeabd2","payload":"{\"id\":1}"}
{"message_id":"01a2e106-df13-70af-a9ad-d3cd1d9832f9","payload":"{\"id\":2}"}
`,
  );
  lab.write(
    `store/${second}`,
    String.raw`{"message_id":"01a2e106-df24-705a-b492-237676276cee","payload":"{\"id\":3}"}
{"message_id":"01a2e106-df24-70e1-89f6-8e648ced8cf1","payload":"{\"id\":4}"}
`,
  );
  lab.write("writer.json", checkpoint("orders:writer", "sqlx:orders:id", "int:4"));
  const readerKey = `${`file://${folder}`.replace(/\W/g, "_")}:reader`;
  lab.write("reader.json", checkpoint(readerKey, "object_store", `${folder.slice(1)}/${second}`));
  lab.write("out", `${EIGHT_ROWS.slice(0, 4).join("\n")}\n`);
}

/** Writes Parquet objects, and reads them back as JSON. A timestamp would come back in UTC, and a typed cell as a number. */
async function throughParquet(lab: Lab, input: Endpoint): Promise<string[]> {
  await lab.drain(input, store(lab, { format: "parquet", name_by: "write_time" }));
  return [...(await lab.read(store(lab, { format: "parquet" }))), ...objects(lab)];
}

const BY_POSITION = ["ends", part("sqlx-orders", 1, 4)];
const BY_TIME = ["ends", "DATE/ID.jsonl"];
const FILTER = { filter: "id != 2" };

export const files: Claim[] = [
  same(
    "an archive continues after mq-bridge, and a reader with a checkpoint gets each row once",
    { rows: ["ends", ...EIGHT_ROWS], last: part("sqlx-orders", 5, 8) },
    async (lab) => {
      const { table, reader, addSecondHalf } = await handover(lab);
      restoreFirstHalf(lab);
      await addSecondHalf();

      await lab.drain(table, store(lab));
      return { rows: await lab.read(reader), last: objects(lab).at(-1) };
    },
  ),
  same("a replayed cursor writes no object twice", [part("sqlx-orders", 1, 4)], async (lab) => {
    const { cursor } = await orders(lab);
    await lab.drain(cursor(), store(lab));
    await lab.drain(cursor(), store(lab), { batch_size: 3 });
    return objects(lab);
  }),
  same("objects of a Kafka topic", [part("TOPIC", 0, 0)], async (lab) => {
    const topic = await kafka(lab, [{ value: "a" }]);
    mkdirSync(lab.dir.file("store"));
    const input = topic.endpoint({ group_id: lab.name, consumer_options: [["auto.offset.reset", "earliest"]] });
    lab.start({ input, output: store(lab) });
    // Both programs write a temporary file first.
    const isComplete = (keys: string[]) => keys.length > 0 && keys.every((key) => key.endsWith(".jsonl"));
    await eventually(() => isComplete(objects(lab)), "an object", 60_000);
    return objects(lab);
  }),
  same(
    "Parquet objects of a cursor",
    ["ends", part("sqlx-orders", 1, 4, "parquet")],
    archive((lab) => store(lab, { format: "parquet" })),
  ),
  same(
    "objects in a fan-out",
    BY_POSITION,
    archive((lab) => ({ fanout: [store(lab), OUT] })),
  ),
  same(
    "objects next to a filtered branch",
    BY_POSITION,
    archive((lab) => ({ fanout: [store(lab), through(OUT, FILTER)] })),
  ),
  same(
    "objects of a filtered and an unfiltered branch",
    ["ends", "DATE/ID.jsonl", part("sqlx-orders", 1, 4)],
    archive((lab) => ({ fanout: [store(lab), through(store(lab), FILTER)] })),
  ),
  same(
    "objects in a filtered fan-out",
    BY_TIME,
    archive((lab) => through({ fanout: [store(lab), OUT] }, FILTER)),
  ),
  same(
    "objects after a switch with a default",
    BY_POSITION,
    archive((lab) => ({ switch: { when: [{ if: "id > 0", to: store(lab) }], default: OUT } })),
  ),
  same("objects after a filter on the input", BY_TIME, archive(store, [FILTER])),
  same(
    "objects after a filter on the output",
    BY_TIME,
    archive((lab) => through(store(lab), FILTER)),
  ),
  same("objects after a transform that rejects", BY_TIME, archive(store, [{ transform: { mapping: { id: "$.id" } } }])),
  claim(
    "objects after a switch without a default",
    { mqBridge: BY_TIME, mqb: ["fails", "DATE/ID.jsonl"], log: "meets none of the conditions" },
    archive((lab) => ({ switch: { when: [{ if: "id != 2", to: store(lab) }] } })),
  ),
  same("objects of a filtered file", BY_TIME, async (lab) => [
    await lab.drain(through(lab.payloads('{"id":1}', '{"id":2}'), FILTER), store(lab)),
    ...objects(lab),
  ]),
  same("dead letters of a cursor in an object store", ["DATE/ID.jsonl"], async (lab) => {
    const { database, cursor } = await orders(lab);
    const insert = "INSERT INTO orders VALUES (${payload:id})";
    const duplicates = { sqlx: { url: database.url, table: "orders", insert_query: insert } };
    await lab.drain(cursor(), through(duplicates, { dlq: { endpoint: store(lab) } }));
    return [...new Set(objects(lab))];
  }),
  claim(
    "CSV objects of a cursor",
    { mqBridge: ["ends", part("sqlx-orders", 1, 4, "csv")], mqb: ["ends", "DATE/ID.csv"] },
    archive((lab) => store(lab, { format: "csv" })),
  ),

  same(
    "a time in JSON stays a string in Parquet",
    ["ends", '{"at":"2026-01-02T03:04:05+02:00"}', "DATE/ID.parquet"],
    (lab) => throughParquet(lab, lab.payloads('{"at":"2026-01-02T03:04:05+02:00"}')),
  ),
  same("CSV cells stay strings in Parquet", ["ends", '{"a":"1","b":""}', "DATE/ID.parquet"], (lab) =>
    throughParquet(lab, csv(lab.write("in", "a,b\n1,\n"))),
  ),
  same(
    "Parquet keeps the columns that are always null",
    ["ends", '{"a":null,"id":1,"n":null,"p":"1.50","u":null}', "DATE/ID.parquet"],
    async (lab) => {
      const setup = "CREATE TABLE t (a bool, id int, n int, p numeric, u uuid); INSERT INTO t (id, p) VALUES (1, 1.50)";
      const { url } = await postgres(lab, setup);
      return throughParquet(lab, { sqlx: { url, table: "t", cursor_column: "id" } });
    },
  ),
  same("a partition folder adds no field, and null is written as null", ["a,b", "1,null"], async (lab) => {
    lab.write("store/dt=2026-01-02/a.jsonl", '{"a":1,"b":null}\n');
    await lab.drain(store(lab, { format: "raw" }), csv("out"));
    return lab.output();
  }),
  same("null, the empty string and a missing field in CSV", ["a,b,c", "null,,1", "null,2,"], async (lab) => {
    await lab.drain(lab.payloads('{"a":null,"b":"","c":1}', '{"a":"null","b":2}'), csv("out"));
    return lab.output();
  }),

  same("a drain of a prefix without objects", ["ends"], (lab) => {
    mkdirSync(lab.dir.file("store"));
    return lab.read(store(lab));
  }),
  same("a drain of a missing directory", ["fails"], (lab) => lab.read(store(lab))),
];
