import { readdirSync, readFileSync } from "node:fs";
import aggregate from "@mqb/aggregate";
import dedup from "@mqb/dedup";
import expression from "@mqb/expression";
import { Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, eventually, fakePlugin } from "@mqb/testkit";
import { BSON, type Collection } from "mongodb";
import { describe, expect, it } from "vitest";
import { type Doc, MONGODB_URL, testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

// Recorded from mq-bridge 1.2.0. The `*.txt` steps are scripts for the Node.js driver.
// Each "Difference" comment marks a deliberate departure from the recording.

const db = testDatabase();
const store = `${MONGODB_URL}/${db.databaseName}?authSource=admin`;
const root = new URL("vectors/", import.meta.url);
const OUT = "expected.out.jsonl";
const UUID7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/;

function read(vector: number, file: string): string {
  const folder = readdirSync(root).find((name) => name.startsWith(`${vector}-`));
  return readFileSync(new URL(`${folder}/${file}`, root), "utf8");
}

interface Line {
  message_id: string;
  payload: string;
  metadata?: Record<string, string>;
}

const lines = (vector: number, file: string) => read(vector, file).split("\n").filter(Boolean);
const records = (vector: number, file: string) => lines(vector, file).map((line) => JSON.parse(line) as Line);
const toMessage = ({ message_id, payload, metadata = {} }: Line) =>
  new Message(payload, new Map(Object.entries(metadata)), message_id);
const inputs = (vector: number) => records(vector, "in.jsonl").map(toMessage);
const shown = (message: Message) => ({
  payload: message.text(),
  metadata: Object.fromEntries([...message.metadata].filter(([name]) => !/^mqb\.(change|src)\./.test(name))),
});
const identified = (message: Message) => ({ id: message.id, ...shown(message) });
const outputs = (vector: number) => records(vector, OUT).map(toMessage);

/** Difference: mq-bridge writes generic binary data as an array of bytes, and NaN and infinity as null. */
function asMqBridge({ payload, metadata }: ReturnType<typeof shown>) {
  const bytes = (_: string, base64: string) => JSON.stringify([...Buffer.from(base64, "base64")]);
  const lossy = payload.replace(/\{"\$binary":\{"base64":"([^"]*)","subType":"00"\}\}/g, bytes);
  return { payload: lossy.replace(/\{"\$numberDouble":"\w+"\}/g, "null"), metadata };
}

async function runStep(vector: number, step: string, collection: Collection<Doc>): Promise<void> {
  const scope = { ...BSON, db: { collection: () => collection } };
  const names = Object.keys(scope).filter((name) => /^[A-Z]|^db$/.test(name)) as (keyof typeof scope)[];
  const script = `return (async () => { ${read(vector, `${step}.txt`)} })()`;
  // oxlint-disable-next-line typescript/no-implied-eval
  await new Function(...names, script)(...names.map((name) => scope[name]));
}

/** The recorded indexes and documents of one collection, or of the whole dump. */
function recorded(vector: number, name?: string) {
  const sections = read(vector, "expected.dump.mongo.txt").split(/^# /m);
  const rows = sections.find((section) => !name || section.startsWith(`${name} `))!.split("\n");
  return {
    indexes: rows.filter((row) => row.startsWith("## index ")).map((row) => JSON.parse(row.slice(9)) as object),
    documents: rows.filter((row) => row.startsWith("{")).map((row) => BSON.EJSON.parse(row, { relaxed: false }) as Doc),
  };
}

const stored = (collection: Collection<Doc>) => collection.find({}, { promoteValues: false }).sort("_id").toArray();

/** Canonical Extended JSON, with the given fields reduced to their BSON type. */
function masked(documents: Doc[], ...fields: string[]) {
  return documents.map((document) => {
    const entries = Object.entries(document).map(([name, value]) => {
      if (!fields.includes(name) || value === null) return [name, value];
      return [name, (value as { _bsontype?: string })._bsontype ?? (value as object).constructor.name];
    });
    return BSON.EJSON.serialize(Object.fromEntries(entries), { relaxed: false });
  });
}

describe("a request replies as in vector", () => {
  const request = (to: object) => ({ request: { to, forward_to: { answers: {} } } });

  /** Like the recorded file, `answers` does not reply. Only such an output receives the message of a failed request. */
  function requestBridge() {
    const sink = new CollectingPublisher();
    const { send } = testBridge(standard, fakePlugin({ answers: { publisher: sink, output: { replies: false } } }));
    return { send, sink };
  }

  it("671", async () => {
    const { collection, endpoint } = testCollection(db);
    const { send, sink } = requestBridge();
    await runStep(671, "before", collection);
    const to = endpoint({ format: "json", id_field: "id", report_outcome: true });
    expect(await send(request(to), ...inputs(671))).toEqual(["ok", "ok", "ok"]);
    expect(sink.messages.map(identified)).toEqual(outputs(671).map(identified));
    const fresh = ["insert_order", "created_at"];
    expect(masked(await stored(collection), ...fresh)).toEqual(masked(recorded(671, "c").documents, ...fresh));
  });

  it("673", async () => {
    const { collection, endpoint } = testCollection(db);
    const { send, sink } = requestBridge();
    await runStep(673, "before", collection);
    const aggregate_query =
      '[{"$match":{"k":"${payload:k}"}},{"$group":{"_id":"$k","n":{"$sum":1},"s":{"$sum":"$v"}}}]';
    await send(request(endpoint({ aggregate_query })), ...inputs(673));
    expect(sink.messages.map(identified)).toEqual(outputs(673).map(identified));
  });

  it("674", async () => {
    const { collection, endpoint } = testCollection(db);
    const { send, sink } = requestBridge();
    const sent = send(request(endpoint({ request_reply: true, request_timeout_ms: WAIT_MS })), ...inputs(674));
    await expect.poll(() => collection.countDocuments(), { timeout: WAIT_MS }).toBe(1);
    const requests = await stored(collection);
    const { correlation_id } = requests[0]!["metadata"] as { correlation_id: string };
    const replies = db.collection<Doc>(`${collection.collectionName}_replies`);
    await replies.insertOne({
      _id: new BSON.UUID("01900000-0000-7000-8000-0000000000aa"),
      payload: new BSON.Binary(Buffer.from("answer")),
      metadata: { correlation_id, x: "y" },
      locked_until: null,
      created_at: new Date(),
    });
    await sent;

    expect(correlation_id).toMatch(UUID7);
    const reply = identified(outputs(674)[0]!);
    expect(sink.messages.map(identified)).toEqual([{ ...reply, metadata: { ...reply.metadata, correlation_id } }]);
    const document = recorded(674, "c").documents[0]!;
    const metadata = { ...(document["metadata"] as object), correlation_id, reply_to: replies.collectionName };
    const fresh = ["insert_order", "created_at"];
    expect(masked(requests, ...fresh)).toEqual(masked([{ ...document, metadata }], ...fresh));
    expect({ indexes: await replies.indexes(), documents: await stored(replies) }).toEqual(recorded(674, "c_replies"));
  });
});

describe("a work queue behaves as in vector", () => {
  const consumer = { consume: "consumer" };

  it("675, but delivers foreign documents whole", async () => {
    const { collection, endpoint } = testCollection(db);
    const { drain, sink } = testBridge();
    await runStep(675, "before", collection);
    await drain({ input: endpoint(consumer) });
    // Difference: mq-bridge delivers only `_id` and deletes the rest. Vector 681 has the same documents, whole.
    const whole = outputs(675).map((message) => {
      const start = `${message.text().slice(0, -1)},`;
      return {
        ...shown(message),
        payload: records(681, OUT).find(({ payload }) => payload.startsWith(start))!.payload,
      };
    });
    expect(sink.messages.map(shown).map(asMqBridge)).toEqual(whole);
    expect({ indexes: await collection.indexes(), documents: await stored(collection) }).toEqual(recorded(675, "c"));
  });

  it("677, but claims a document whose lock date has passed", async () => {
    const { collection, endpoint } = testCollection(db);
    const { drain, sink } = testBridge();
    await runStep(677, "before", collection);
    sink.stall();
    const before = Math.floor(Date.now() / 1000);
    const drained = drain({ input: endpoint(consumer) });
    const claimed = { claim_token: { $exists: true } };
    await expect.poll(() => collection.countDocuments(claimed), { timeout: WAIT_MS }).toBe(3);
    const seen = await stored(collection);
    const after = Math.ceil(Date.now() / 1000);
    sink.release();
    await drained;

    const fresh = ["claim_token", "locked_until"];
    const [one, two, locked] = recorded(677, "seen").documents.map(({ lock_in_s: _, ...document }) => document);
    // Difference: mq-bridge never claims document 4, so it stays in the queue permanently.
    const expired = { ...one, _id: 4, v: "expired" };
    expect(masked(seen, ...fresh)).toEqual(masked([one!, two!, locked!, expired], ...fresh));
    expect(seen[0]!["claim_token"]).toMatch(UUID7);
    expect(Number(seen[0]!["locked_until"])).toBeGreaterThanOrEqual(before + 60);
    expect(Number(seen[0]!["locked_until"])).toBeLessThanOrEqual(after + 60);
    expect(masked(await stored(collection), ...fresh)).toEqual(masked([locked!], ...fresh));
    // Difference: foreign documents are delivered whole, so that no field is lost.
    const { metadata } = shown(outputs(677)[0]!);
    const payloads = ['{"_id":1,"v":"a"}', '{"_id":2,"v":"b"}', '{"_id":4,"v":"expired"}'];
    expect(sink.messages.map(shown)).toEqual(payloads.map((payload) => ({ payload, metadata })));
  });

  it("777", async () => {
    const { collection, endpoint } = testCollection(db);
    let attempts = 0;
    const send = async (): Promise<undefined> => {
      attempts++;
      throw new Error("refused");
    };
    const { start } = testBridge(fakePlugin({ refuse: { publisher: { send, close: async () => {} } } }));
    await runStep(777, "before", collection);
    const route = await start({ input: endpoint(consumer), output: { refuse: {} } });
    await eventually(() => attempts > 0, "the delivery", WAIT_MS);
    await route.stop();
    expect(masked(await stored(collection))).toEqual(masked(recorded(777).documents));
  });

  it("781", async () => {
    const { collection, endpoint } = testCollection(db);
    const { send, drain, sink } = testBridge();
    await send(endpoint({ format: "json" }), ...inputs(781));
    await drain({ input: endpoint(consumer), concurrency: 1 });
    expect(sink.messages.map(identified)).toEqual(outputs(781).map(identified));
    expect(sink.messages[0]!.metadata.has("mqb.src.q")).toBe(false);
    expect({ indexes: await collection.indexes(), documents: await stored(collection) }).toEqual(recorded(781, "c"));
  });

  it("797, but unwraps the envelopes that were written with id_field", async () => {
    const { endpoint } = testCollection(db);
    const { send, drain, sink } = testBridge();
    await send(endpoint({ id_field: "id" }), ...inputs(797));
    await drain({ input: endpoint(consumer), concurrency: 1 });
    // Difference: mq-bridge delivers the envelope as a foreign document, so a route cannot read what it wrote.
    const unwrapped = records(797, OUT).map((line) => {
      const { payload, metadata } = JSON.parse(line.payload) as { payload: number[]; metadata: object };
      return { payload: Buffer.from(payload).toString(), metadata };
    });
    expect(sink.messages.map(shown)).toEqual(unwrapped);
  });
});

/** Difference: every state document has a version `v` for conditional writes, which starts at a random number. */
const version: unknown = expect.any(BSON.Long);

/** Parses a checkpoint document and masks its time. */
function checkpoint({ last_value, ...rest }: Doc) {
  const parsed = JSON.parse(last_value as string) as Record<string, unknown>;
  return { ...rest, last_value: { ...parsed, updated_at_ms: typeof parsed["updated_at_ms"] } };
}

/** Expects the recorded checkpoint document, with the key and the resume token of this collection. */
async function expectCheckpoint(cursors: string, document: Doc, collection: Collection<Doc>, cursorId: string) {
  const { last_value, ...rest } = checkpoint(document);
  const source = `mongodb_change_stream:${collection.namespace}`;
  const value: unknown = expect.stringMatching(/^\{"_data":"82[0-9A-F]+"\}$/);
  expect((await stored(db.collection<Doc>(cursors))).map(checkpoint)).toEqual([
    {
      ...rest,
      v: version,
      _id: `${collection.collectionName}:${cursorId}`,
      last_value: { ...last_value, source, value },
    },
  ]);
}

describe("a capture behaves as in vector", () => {
  it("681, but does not repeat the snapshot", async () => {
    const { collection, endpoint } = testCollection(db);
    const { drain, sink } = testBridge();
    await runStep(681, "before", collection);
    const input = endpoint({ consume: "capture_all", cursor_id: "c1", source_metadata: true });
    // Difference: mq-bridge stores no position after a snapshot without changes, so its second run starts over.
    await drain({ input });
    await drain({ input });
    // Difference: mq-bridge omits `mongodb.document_id` if `_id` is a double, a document or a date.
    const ids = ['{"$numberDouble":"1.5"}', '{"a":{"$numberInt":"1"}}', '{"$date":{"$numberLong":"0"}}'];
    const expected = outputs(681).map(shown);
    for (const { metadata } of expected) metadata["mongodb.document_id"] ??= `json:${ids.shift()}`;
    expect(sink.messages.map(shown).map(asMqBridge)).toEqual(expected);
  });

  it("774", async () => {
    const { collection, endpoint } = testCollection(db);
    const { drain, sink } = testBridge();
    await runStep(774, "before", collection);
    // Two runs, because a document inserted before the snapshot ends may be delivered twice.
    const input = endpoint({ consume: "capture_all", cursor_id: "c1", source_metadata: true });
    await drain({ input });
    // The server may give the documents of one insertMany the same cluster time.
    await collection.insertOne({ _id: 3, id: 3, v: "c" });
    await collection.insertOne({ _id: 4, id: 4, v: "d" });
    await collection.updateOne({ _id: 1 }, { $set: { v: "e" } });
    await drain({ input });
    // The recorded route copies the source metadata into the payload with a `transform` middleware.
    const transformed = (message: Message) => {
      const { id, v } = JSON.parse(message.text()) as Doc;
      const names = ["namespace", "cluster_time", "ordinal", "snapshot_index"].map((name) => `mongodb_${name}`);
      const copied = Object.fromEntries(names.map((name) => [name, message.metadata.get(`mqb.src.${name}`) ?? null]));
      return { ...shown(message), payload: JSON.stringify({ id, v, ...copied }) };
    };
    const parsed = ({ payload, metadata }: ReturnType<typeof shown>) => {
      const text = payload.replace(collection.namespace, "vec.c").replace(/"\d{19}"/, '"<TIME>"');
      return { metadata, payload: JSON.parse(text) as unknown };
    };
    expect(sink.messages.map(transformed).map(parsed)).toEqual(outputs(774).map(shown).map(parsed));
  });

  it.each([
    [778, { cursor_id: "C 1/ü", checkpoint_store: "my_cursors" }, "my_cursors"],
    [779, { cursor_id: "c1", meta_collection: "meta" }, "mqb_cursors_c"],
  ])("%i", async (vector, options, cursors) => {
    const { collection, endpoint } = testCollection(db);
    const { start, sink } = testBridge();
    await db.createCollection(collection.collectionName);
    const route = await start({ input: endpoint({ consume: "capture_new", ...options }) });
    await runStep(vector, "during", collection);
    await sink.collected(1);
    await route.stop();
    expect(sink.messages.map(shown)).toEqual(outputs(vector).map(shown));
    const name = cursors.replace(/_c$/, `_${collection.collectionName}`);
    await expectCheckpoint(name, recorded(vector, cursors).documents[0]!, collection, options.cursor_id);
    expect(await db.listCollections({ name: "meta" }).toArray()).toEqual([]);
  });
});

describe("the store holds the documents of vector", () => {
  /** Replaces the recorded file input with a work queue, which keeps ids and order. */
  async function queued(messages: Message[], middleware: object) {
    const { endpoint } = testCollection(db);
    await testBridge().send(endpoint(), ...messages);
    return { input: { ...endpoint({ consume: "consumer" }), middlewares: [middleware] }, concurrency: 1 };
  }

  it("751, with a MongoDB source in place of the PostgreSQL table", async () => {
    await db.createCollection("orders");
    const input = testCollection(db).endpoint({ collection: "orders", cursor_id: "c1", checkpoint_store: store });
    await testBridge().drain({ input });
    const cursors = "mqb_cursors_orders";
    await expectCheckpoint(cursors, recorded(751, cursors).documents[0]!, db.collection<Doc>("orders"), "c1");
  });

  it("759", async () => {
    const { drain, sink } = testBridge(dedup);
    await drain(await queued(inputs(759), { deduplication: { store, ttl_seconds: 3600, key: "${payload:k}" } }), "r-1");
    expect(sink.messages.map(identified)).toEqual(outputs(759).map(identified));
    const keys = db.collection<Doc>("mqb_dedup_r_1");
    const { indexes, documents } = recorded(759, keys.collectionName);
    expect(await keys.indexes()).toEqual(indexes);
    const expireAt: unknown = expect.any(Date);
    expect(await stored(keys)).toEqual(documents.map((document) => ({ ...document, expireAt, v: version })));
  });

  it("763, but without trailing zeros in the state of an expression", async () => {
    const { drain, texts } = testBridge(aggregate, expression);
    const entries = [
      { key: "${payload:s}", into: "f", fields: { n: "count", su: "sum(v)", e: "ema(v, 0.5)", hi: "max(v)" } },
      { key: "${payload:s}", into: "x", expression: "{ c: (state.c ?? 0) + v }" },
    ];
    for (let run = 0; run < 2; run++) {
      const messages = lines(763, "in.jsonl").map((line) => new Message(line));
      await drain(await queued(messages, { aggregate: { store, entries } }), "r-1");
    }
    expect(texts()).toEqual(lines(763, OUT));
    const states = db.collection<Doc>("mqb_aggregate_r_1");
    // Difference: equal numbers have one text.
    const documents = recorded(763, states.collectionName).documents.map((document) =>
      document._id === "x:a" ? { ...document, state: '{"c":7}' } : document,
    );
    expect(await stored(states)).toEqual(documents.map((document) => ({ ...document, v: version })));
  });
});
