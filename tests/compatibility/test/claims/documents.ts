import { UUID } from "mongodb";
import { claim, type Lab } from "../lab.ts";
import { clickhouse, httpServer, mongodb, postgres } from "../servers.ts";

const insert = (type: string, payload: string) => async (lab: Lab) => {
  const { query, endpoint } = await clickhouse(lab, `CREATE TABLE t (v ${type}) ENGINE = Memory`);
  await lab.drain(lab.payloads(payload), endpoint());
  return query("SELECT * FROM t");
};

const select = (type: string, literal: string) => async (lab: Lab) => {
  const create = `CREATE TABLE t (id Int64, v ${type}) ENGINE = Memory`;
  const { endpoint } = await clickhouse(lab, create, `INSERT INTO t VALUES (1, ${literal})`);
  return lab.read(endpoint({ cursor_column: "id" }));
};

const find =
  (document: Record<string, unknown>, options: object = { consume: "snapshot" }) =>
  async (lab: Lab) => {
    const { collection, endpoint } = await mongodb(lab);
    await collection.insertOne({ ...document });
    return lab.read(endpoint(options));
  };

/** A cursor on a table whose key is `(id, n)`. */
async function compositeKey(lab: Lab) {
  const { url } = await postgres(
    lab,
    "CREATE TABLE t (id int, n int, PRIMARY KEY (id, n)); INSERT INTO t VALUES (1, 1), (1, 2)",
  );
  return { sqlx: { url, table: "t", cursor_column: "n" } };
}

async function searchServer(lab: Lab) {
  const { url } = await httpServer(lab, () => ({ json: { taskUid: 1, status: "succeeded" } }));
  return url;
}

export const documents = [
  claim("clickhouse: 300 for UInt8", { mqBridge: ["44"], mqb: [], log: "does not fit" }, insert("UInt8", '{"v":300}')),
  claim(
    "clickhouse: a number for DateTime64",
    { mqBridge: ["2023-11-14 22:13:20.000"], mqb: [], log: "does not fit" },
    insert("DateTime64(3, 'UTC')", '{"v":1700000000}'),
  ),
  claim(
    'clickhouse: "007" for a number',
    { mqBridge: ["7"], mqb: [], log: "does not fit" },
    insert("Int32", '{"v":"007"}'),
  ),
  claim(
    "clickhouse: reading Int128",
    {
      mqBridge: ["ends", '{"id":1,"v":1.2345678901234567e+23}'],
      mqb: ["ends", '{"id":1,"v":123456789012345678901234}'],
    },
    select("Int128", "123456789012345678901234"),
  ),
  claim(
    "clickhouse: reading NaN",
    { mqBridge: ["ends", '{"id":1,"v":null}'], mqb: ["ends", '{"id":1,"v":"NaN"}'] },
    select("Float64", "nan"),
  ),
  claim(
    "clickhouse: reading a time outside UTC",
    { mqBridge: ["ends", '{"id":1,"v":"2024-01-01 12:00:00"}'], mqb: ["ends", '{"id":1,"v":"2024-01-01T11:00:00Z"}'] },
    select("DateTime('Europe/Berlin')", "'2024-01-01 12:00:00'"),
  ),
  claim(
    "clickhouse: reading bytes from a String",
    { mqBridge: ["ends", '{"id":1,"v":"\ufffd"}'], mqb: ["ends", '{"id":1,"v":"ff"}'] },
    select("String", "unhex('ff')"),
  ),
  claim(
    "clickhouse: replaced rows",
    { mqBridge: ["ends", '{"id":1,"v":1}', '{"id":1,"v":2}'], mqb: ["ends", '{"id":1,"v":2}'] },
    async (lab) => {
      const { endpoint } = await clickhouse(
        lab,
        "CREATE TABLE t (id Int64, v Int64) ENGINE = ReplacingMergeTree ORDER BY id",
        "SYSTEM STOP MERGES t",
        "INSERT INTO t VALUES (1, 1)",
        "INSERT INTO t VALUES (1, 2)",
      );
      return lab.read(endpoint({ cursor_column: "v" }));
    },
  ),
  claim(
    "mongodb: a drain of a missing collection",
    { mqBridge: "ends", mqb: "fails", log: "was not found" },
    async (lab) => lab.drain((await mongodb(lab)).endpoint({ consume: "snapshot" })),
  ),
  claim(
    "mongodb: id_field is a part of the key",
    { mqBridge: ["ends", 1], mqb: ["fails", 0], log: "overwrite each other" },
    async (lab) => {
      const { collection, endpoint } = await mongodb(lab);
      return [
        await lab.drain(await compositeKey(lab), endpoint({ format: "raw", id_field: "id" })),
        await collection.countDocuments(),
      ];
    },
  ),
  claim(
    "meilisearch: primary_key is a part of the key",
    { mqBridge: "ends", mqb: "fails", log: "overwrite each other" },
    async (lab) =>
      lab.drain(await compositeKey(lab), {
        meilisearch: { url: await searchServer(lab), index: "i", primary_key: "id" },
      }),
  ),
  claim(
    "meilisearch: a CSV file that repeats an id",
    { mqBridge: "ends", mqb: "fails", log: "overwrite each other" },
    async (lab) => {
      const input = { file: { path: lab.write("in", "id,v\n1,a\n1,b\n"), format: "csv" } };
      return lab.drain(input, { meilisearch: { url: await searchServer(lab), index: "i" } });
    },
  ),
  claim(
    "mongodb: a foreign document in a queue",
    { mqBridge: ["ends", '{"_id":1}'], mqb: ["ends", '{"_id":1,"a":1}'] },
    find({ _id: 1, a: 1 }, { consume: "delete" }),
  ),
  claim(
    "mongodb: an envelope without insert_order",
    {
      mqBridge: ["ends", "a"],
      mqb: ["ends", '{"_id":{"$binary":{"base64":"AZix3gAAcACAAAAAAAAAAQ==","subType":"04"}},"payload":"a"}'],
    },
    find({ _id: new UUID("0198b1de-0000-7000-8000-000000000001"), payload: "a" }),
  ),
  claim(
    "mongodb: bytes and NaN",
    {
      mqBridge: ["ends", '{"_id":1,"b":[1],"n":null}'],
      mqb: ["ends", '{"_id":1,"b":{"$binary":{"base64":"AQ==","subType":"00"}},"n":{"$numberDouble":"NaN"}}'],
    },
    find({ _id: 1, b: Buffer.of(1), n: Number.NaN }),
  ),
  claim("mongodb: the _id of a raw document", { mqBridge: "ObjectId", mqb: "UUID" }, async (lab) => {
    const { collection, endpoint } = await mongodb(lab);
    await lab.drain(lab.payloads('{"a":1}'), endpoint({ format: "raw" }));
    return (await collection.findOne())?._id.constructor.name;
  }),
  claim("mongodb: a raw document with correlation_id", { mqBridge: 0, mqb: 1 }, async (lab) => {
    const { collection, endpoint } = await mongodb(lab);
    await lab.drain(lab.message('{"a":1}', { correlation_id: "c" }), endpoint({ format: "raw" }));
    return collection.countDocuments({ a: 1 });
  }),
];
