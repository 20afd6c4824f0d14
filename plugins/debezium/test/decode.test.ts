import { Message } from "@mqb/sdk";
import { httpStub } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { type KafkaRecord, recorded, run, summarize, toMessage } from "./support.ts";

const RECORDS = recorded();

function having(records: readonly KafkaRecord[], ...texts: string[]): KafkaRecord[] {
  return records.filter(({ key, value }) => texts.every((text) => `${key}${value}`.includes(text)));
}

async function decode(records: readonly (KafkaRecord | Message)[], options: object = {}, route: object = {}) {
  const messages = records.map((one) => (one instanceof Message ? one : toMessage(one)));
  const result = await run(messages, { input: [{ debezium: options }], route });
  return { ...result, events: result.sent.map(summarize) };
}

function envelope(op: string, before: object | null, after: object | null, connector = "mysql"): string {
  return JSON.stringify({ before, after, source: { connector, db: "shop", table: "t" }, op });
}

/** Decodes one value of a type that the recording lacks. */
async function decodeValue(field: object, json: string): Promise<string | undefined> {
  const schema = JSON.stringify({ type: "struct", fields: [{ field: "after", fields: [{ field: "v", ...field }] }] });
  const value = `{"schema":${schema},"payload":${envelope("c", null, { v: 0 }).replace('"v":0', `"v":${json}`)}}`;
  const { sent, error } = await decode([{ key: null, value }]);
  return error ?? sent[0]!.text().slice('{"v":'.length, -1);
}

it.each([
  [
    { connector: "postgresql", lsn: 15 },
    { connector: "postgresql", lsn: 100 },
  ],
  [
    { connector: "mysql", file: "log.000009", pos: 500, row: 0 },
    { connector: "mysql", file: "log.000010", pos: 4, row: 0 },
  ],
])("orders the change at %j before that at %j", async (...sources) => {
  const records = sources.map((source) => ({
    key: '{"id":1}',
    value: JSON.stringify({ before: null, after: { id: 1 }, source: { ...source, db: "shop", table: "t" }, op: "c" }),
  }));
  const [first, second] = (await decode(records)).sent.map(({ metadata }) => metadata.get("mqb.change.order")!);
  expect(first! < second!).toBe(true);
});

describe("records of Debezium's engine", () => {
  it("have the value forms of postgres_cdc", async () => {
    const { sent } = await decode(having(RECORDS, "9007199254740993"));
    expect(sent[0]!.text()).toBe(
      '{"id":9007199254740993,"flag":true,"small":-32768,"medium":2147483647,"single":1.5,"double":0.1,' +
        '"price":"-12345678901234567890123456.7890","amount":"0.000000000000000000000000000001","name":"Zoë \\"😀\\"",' +
        '"feeling":"happy","token":"123e4567-e89b-12d3-a456-426614174000","document":{"n":9007199254740993},"bytes":"00ff80",' +
        '"day":"2024-02-29","clock":"23:59:59.999999","short_clock":"01:02:03.004","zoned_clock":"12:00:00.5+00",' +
        '"moment":"2024-02-29 12:34:56.789012","short_moment":"2024-02-29 12:34:56.789","instant":"2024-02-29 10:34:56.789012+00",' +
        '"span":"P1Y2M3DT4H5M6.789S","bits":"1000000011","numbers":[1,null,3],"words":["a b",""],"prices":["1.28","-0.01"],' +
        '"days":["2024-02-29"],"place":"(1.5,-2.0)","fallback":"set"}',
    );
  });

  it("become changes, without heartbeats, transactions, messages and the tombstones of deletes", async () => {
    const { events, error } = await decode(RECORDS, { old_values: true });
    expect(error).toBeUndefined();
    expect(events.filter((event) => !/kinds|toasted/.test(event))).toEqual([
      'insert public.accounts {"id":1,"region":"eu"} {"region":"eu","id":1,"balance":"10.50"}',
      'update public.accounts {"id":1,"region":"eu"} {"region":"eu","id":1,"balance":"11.25"} old_row={"region":"eu","id":1,"balance":"10.50"}',
      'insert public.accounts {"id":1,"region":"us"} {"region":"us","id":1,"balance":"1.00"}',
      'delete public.accounts {"id":1,"region":"us"} {"region":"us","id":1,"balance":"1.00"} old_row={"region":"us","id":1,"balance":"1.00"}',
      'insert public.accounts {"id":2,"region":"us"} {"region":"us","id":2,"balance":"1.00"}',
      'insert public.visits - {"page":"old","seconds":0}',
      "truncate public.visits - {}",
      'insert public.visits - {"page":"a","seconds":1}',
      'insert public.visits - {"page":"a","seconds":1}',
      'insert public.visits - {"page":"b","seconds":2}',
      'delete public.visits - {"page":"b","seconds":2} old_row={"page":"b","seconds":2}',
      'insert public.visits - {"page":"b","seconds":3}',
      'delete public.visits - {"page":"a","seconds":1} old_row={"page":"a","seconds":1}',
      'insert public.accounts {"id":0,"region":"end"} {"region":"end","id":0,"balance":"0.00"}',
    ]);
  });

  it.each([true, false])(
    "list unavailable values as unchanged, also across a key change (schemas: %s)",
    async (hasSchemas) => {
      const { events } = await decode(recorded({ hasSchemas }));
      const unchanged = 'unchanged=["words","bytes","document","texts","integers","longs","tokens"]';
      expect(events.filter((event) => event.includes("toasted")).slice(1)).toEqual([
        `update public.toasted {"id":1} {"id":1,"revision":2} ${unchanged}`,
        `update public.toasted {"id":2} {"id":2,"revision":2} previous_key={"id":1} ${unchanged}`,
      ]);
    },
  );

  it("fail if a new key's row lacks values that no stored row can provide", async () => {
    const { error, sent } = await decode(having(RECORDS, "toasted", '"op":"c"', "unavailable"));
    expect(sent).toEqual([]);
    expect(error).toContain('the new row {"id":2} of public.toasted lacks words, bytes');
  });

  it("delete a row by its tombstone if compaction has removed the event", async () => {
    const tombstone = having(RECORDS, '{"id":7}').filter(({ value }) => value === null);
    expect((await decode(tombstone)).events).toEqual(['delete public.kinds {"id":7} {"id":7}']);
    expect((await decode(tombstone, { tombstones: false })).events).toEqual([]);
    const both = having(RECORDS, '{"id":7}').slice(1);
    expect((await decode(both, {}, { batch_size: 1 })).events).toEqual(['delete public.kinds {"id":7} {"id":7}']);
  });

  it("reject a tombstone whose key is not JSON, unless the topic has delete events", async () => {
    const tombstone = { ...RECORDS.find(({ value }) => value === null)!, key: "7" };
    expect((await decode([tombstone])).error).toContain("a tombstone has no key in JSON");
    expect((await decode([RECORDS[0]!, tombstone])).error).toBeUndefined();
  });

  it("describe their table to the sink", async () => {
    const { tables } = await decode(RECORDS.slice(0, 1));
    expect(tables).toMatchObject([{ name: "public.accounts", primaryKey: ["region", "id"] }]);
    expect(tables[0]!.columns.map(({ type }) => type)).toEqual([
      { kind: "string" },
      { kind: "integer", bits: 32 },
      { kind: "decimal", precision: 10, scale: 2 },
    ]);
  });

  it("are converted without a schema only as types says", async () => {
    const first = recorded({ hasSchemas: false }).slice(0, 1);
    const plain = await decode(first);
    expect(plain.sent[0]!.json()).toMatchObject({ balance: "BBo=" });
    expect(plain.warnings).toEqual([expect.stringContaining("set types")]);
    const typed = await decode(first, { types: { "public.accounts.balance": "Decimal(2)", balance: "bytes" } });
    expect(typed.sent[0]!.json()).toMatchObject({ balance: "10.50" });
    expect(typed.warnings).toEqual([]);
  });
});

describe("other records", () => {
  const time = (name: string) => ({ type: "int64", name: `io.debezium.time.${name}` });
  const decimal = (scale: string) => ({ name: "org.apache.kafka.connect.data.Decimal", parameters: { scale } });

  it.each([
    [time("NanoTimestamp"), "-1", '"1969-12-31 23:59:59.999999999"'],
    [time("NanoTime"), "1", '"00:00:00.000000001"'],
    [time("MicroTime"), "-3020399000000", '"-838:59:59"'],
    [time("MicroDuration"), "37091106789000", '"10303:05:06.789"'],
    [time("ZonedTimestamp"), '"-0043-03-15T01:00:00+02:30"', '"0044-03-14 22:30:00+00 BC"'],
    [time("IsoDate"), '"2024-02-29Z"', '"2024-02-29"'],
    [decimal("2"), "1.10", '"1.10"'],
    [decimal("-2"), '"/w=="', '"-100"'],
    [{ name: "io.debezium.data.Bits" }, '"AwI="', '"\\u0002\\u0003"'],
    [{ type: "array", items: { type: "bytes" } }, '["AP8=",null]', '["\\\\x00ff",null]'],
    [decimal("2"), '"1.10"', expect.stringContaining("cannot decode v of shop.t: it is not Base64")],
    [decimal("999999999"), '"AQ=="', expect.stringContaining("it is not a valid decimal")],
    [time("Date"), "1.5", expect.stringContaining("it is not a 64-bit integer")],
    [{ type: "array" }, "[]", expect.stringContaining("rejected by input.middlewares[0].debezium")],
  ])("%j converts %s", async (field, json, expected) => {
    expect(await decodeValue(field, json)).toEqual(expected);
  });

  it("need the option key if they have no Kafka key", async () => {
    const update = new Message(envelope("u", { id: 1, n: 1 }, { id: 2, n: 1 }));
    expect((await decode([update])).error).toContain("the key columns of shop.t are unknown");
    expect((await decode([update], { key: { "shop.t": "id" } })).events).toEqual([
      'update shop.t {"id":2} {"id":2,"n":1} previous_key={"id":1}',
    ]);
  });

  it("do not keep the change metadata of their sender", async () => {
    const forged = ["operation", "table", "previous_key", "unchanged", "old_row", "position"].map((name) => [
      `mqb.change.${name}`,
      "forged",
    ]);
    const headers = { ...Object.fromEntries(forged), "mqb.sql.json_nulls": "forged", trace: "kept" };
    const { sent } = await decode([toMessage({ key: null, value: envelope("u", { n: 1 }, { n: 2 }) }, headers)]);
    expect(new Set(sent.map(({ id }) => id)).size).toBe(2);
    for (const { metadata } of sent) {
      expect([...metadata.values()]).not.toContain("forged");
      expect(metadata.get("trace")).toBe("kept");
    }
  });

  it("are skipped if they announce a schema change, and fail if they are no envelope", async () => {
    const change = { key: null, value: '{"source":{},"databaseName":"shop","ddl":"DROP TABLE t","tableChanges":[]}' };
    const { error, accounting } = await decode([change, { key: null, value: '{"id":1,"status":"END"}' }]);
    expect(accounting).toMatchObject({ filtered: 1, delivered: 0 });
    expect(error).toContain("not a Debezium envelope");
  });

  it("take their types and key from Avro schemas", async () => {
    const optional = (name: string, type: unknown) => ({ name, type: ["null", type], default: null });
    const id = { name: "id", type: "long" };
    const price = { type: "bytes", logicalType: "decimal", precision: 10, scale: 2 };
    const parameters = { scale: "2", "connect.decimal.precision": "10" };
    const fields = [
      id,
      optional("price", {
        ...price,
        "connect.name": "org.apache.kafka.connect.data.Decimal",
        "connect.parameters": parameters,
      }),
      optional("day", { type: "int", "connect.name": "io.debezium.time.Date" }),
    ];
    const origin = ["db", "table"].map((name) => ({ name, type: "string" }));
    const schemas = [
      { type: "record", name: "Key", fields: [id] },
      {
        type: "record",
        name: "Envelope",
        namespace: "shop.t",
        fields: [
          optional("before", { type: "record", name: "Value", fields }),
          optional("after", "Value"),
          { name: "source", type: { type: "record", name: "Source", fields: origin } },
          { name: "op", type: "string" },
        ],
      },
    ];
    await using registry = await httpStub(({ path }) => ({
      json: { schema: JSON.stringify(schemas[Number(path.at(-1)) - 1]) },
    }));
    // No before; after {7, 10.50, day 1}; source {s, t}; op c.
    const value = Buffer.from("0000000002" + "00" + "020e0204041a0202" + "02730274" + "0263", "hex");
    const key = Buffer.from("00000000010e", "hex").toString("base64");
    const { sent, tables } = await run([new Message(value, { "mqb.kafka.key_base64": key })], {
      input: [{ debezium: {} }, { schema_registry: { url: registry.url, proxy: "none", decode_key: true } }],
    });
    expect(sent.map(summarize)).toEqual(['insert s.t {"id":7} {"id":7,"price":"10.50","day":"1970-01-02"}']);
    expect(tables[0]!.columns.map(({ type }) => type.kind)).toEqual(["integer", "decimal", "date"]);
  });
});
