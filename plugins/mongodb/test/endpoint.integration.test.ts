import { describeError, Message } from "@mqb/sdk";
import { CHANGE_METADATA, type ChangeEvent, writeChangeEvent } from "@mqb/sdk/tables";
import standard from "@mqb/standard";
import { eventually, fakeContext } from "@mqb/testkit";
import { BSON, Decimal128, Double, Long, ObjectId, UUID } from "mongodb";
import { describe, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { type Doc, MONGODB_URL, testBridge, testCollection, testDatabase, uniqueName, WAIT_MS } from "./servers.ts";

const db = testDatabase();
const permanent = (pattern: string) => expect.stringMatching(new RegExp(`^permanent: .*${pattern}`));
const textOf = (result: string | Message) => (typeof result === "string" ? result : result.text());

function change(payload: string, event: ChangeEvent): Message {
  const metadata = new Map<string, string>();
  writeChangeEvent(metadata, event);
  return new Message(payload, metadata);
}

/** Makes the server fail a command of the clients that use the returned URL. The server has one such fail point. */
async function failCommand(data: object): Promise<string> {
  const appName = uniqueName();
  const configure = (options: object) => db.admin().command({ configureFailPoint: "failCommand", ...options });
  await configure({ mode: "alwaysOn", data: { ...data, appName } });
  onTestFinished(async () => void (await configure({ mode: "off" })));
  return `${MONGODB_URL}/?appName=${appName}`;
}

describe("sink", () => {
  it("reports each failure at its position and stores the rest", async () => {
    const { collection, endpoint, documents } = testCollection(db);
    await db.createCollection(collection.collectionName, { validator: { n: { $not: { $lt: 0 } } } });
    await collection.createIndex({ mail: 1 }, { unique: true, sparse: true });
    await collection.insertOne({ _id: 1, mail: "a" });
    const results = await testBridge().send(
      endpoint({ format: "raw", id_field: "id" }),
      '{"id":1}',
      '{"id":2,"mail":"a"}',
      '{"id":3,"n":-1}',
      "{}",
      `{"id":5,"big":"${"x".repeat(17 << 20)}"}`,
      '{"id":6,"a":{"at":{"$date":"yesterday"}}}',
      '{"id":7,"n":{"$numberLong":"9223372036854775808"}}',
      '{"id":8,"n":18446744073709551615}',
    );
    const reasons = ["mail", "validation", "missing", "too large", '"a.at"', "numberLong"];
    expect(results).toEqual(["deduplicated", ...reasons.map(permanent), "ok"]);
    expect(await documents()).toEqual([
      { _id: 1, mail: "a" },
      { _id: 8, id: 8, n: new Decimal128("18446744073709551615") },
    ]);
  });

  it("fails the batch if the write concern is not satisfied", async () => {
    const url = await failCommand({ failCommands: ["insert"], writeConcernError: { code: 64, errmsg: "timed out" } });
    const results = await testBridge().send(testCollection(db).endpoint({ url }), "a", "b");
    expect(results).toEqual(Array(2).fill(expect.stringMatching(/^connection: .*timed out/)));
  });

  it("reports whether a document was inserted", async () => {
    const output = testCollection(db).endpoint({ id_field: "id", report_outcome: true });
    const replies = (await testBridge().send(output, '{"id":1}', '{"id":1}')) as Message[];
    expect(replies.map(({ metadata }) => metadata.get("mongodb.outcome"))).toEqual(["inserted", "existed"]);
  });

  it.each([
    ["raw", [{ n: 3 }, { n: 2 }]],
    ["json", [{ payload: { n: 3 } }, { payload: { n: 2 } }]],
  ])("keeps the last message of each id with upsert and format: %s", async (format, expected) => {
    const { endpoint, documents } = testCollection(db);
    const output = endpoint({ format, id_field: "id", upsert: true });
    const results = await testBridge().send(
      output,
      '{"id":1,"n":0}',
      '{"id":1,"n":1}',
      '{"id":2,"n":2}',
      '{"id":1,"n":3}',
    );
    expect(results).toEqual(Array(4).fill("ok"));
    expect(await documents()).toMatchObject(expected);
  });

  it("resolves a collection template and creates capped collections", async () => {
    const prefix = uniqueName();
    const output = testCollection(db).endpoint({ collection: `${prefix}_\${payload:to}`, capped_size_bytes: 4096 });
    const { send, log } = testBridge();
    expect(await send(output, '{"to":"a"}', '{"to":"$x"}')).toEqual(["ok", permanent("destination")]);
    expect(await send(output, '{"to":"a"}')).toEqual(["ok"]);
    expect(await db.collection(`${prefix}_a`).isCapped()).toBe(true);
    expect(log.entries.filter(({ level }) => level === "warn")).toEqual([]);
  });

  it("keeps the message's own type metadata, and reads back envelopes with a business key", async () => {
    const { endpoint } = testCollection(db);
    const { send, drain, sink } = testBridge();
    const metadata = new Map([["type", "order"]]);
    await send(endpoint({ format: "json" }), new Message('"text"', metadata));
    await send(endpoint({ id_field: "id" }), new Message('{"id":"s"}', metadata));
    await drain({ input: endpoint({ consume: "delete" }) });
    expect(sink.messages.map((one) => [one.text(), one.metadata])).toEqual([
      ['"text"', metadata],
      ['{"id":"s"}', metadata],
    ]);
  });

  it.each([1, 100])("applies change events in order in batches of %i", async (size) => {
    const { collection, endpoint, documents } = testCollection(db);
    await collection.createIndex({ code: 1 }, { unique: true });
    const key = (id: number) => `{"id":${id}}`;
    const events = [
      change('{"id":9,"code":9}', { operation: "insert", key: key(9) }),
      change("{}", { operation: "truncate" }),
      change('{"id":1,"code":1,"big":"x","gone":1}', { operation: "insert", key: key(1) }),
      change('{"id":1,"code":1,"big":"y"}', { operation: "update", key: key(1) }),
      change('{"id":5,"code":1}', { operation: "insert", key: key(5) }),
      change('{"id":1,"code":2}', { operation: "update", key: key(1), unchanged: ["big"] }),
      change('{"id":2,"code":2}', { operation: "update", key: key(2), previousKey: key(1), unchanged: ["big"] }),
      change('{"id":1,"code":1}', { operation: "insert", key: key(1) }),
      change('{"id":3,"code":1,"$x":1}', { operation: "update", key: key(3), previousKey: key(1) }),
      change('{"id":4,"code":4}', { operation: "insert", key: key(4) }),
      change('{"id":4}', { operation: "delete", key: key(4) }),
      change("{}", { operation: "delete", key: '{"id":{"$ne":null}}' }),
    ];
    const { send } = testBridge();
    const results = [];
    for (let i = 0; i < events.length; i += size)
      results.push(...(await send(endpoint({ format: "raw", apply_changes: true }), ...events.slice(i, i + size))));
    expect(results).toEqual(events.map((_, i) => (i === 4 ? permanent("duplicate key") : "ok")));
    expect(await documents()).toEqual([
      { _id: 2, id: 2, code: 2, big: "y" },
      { _id: 3, id: 3, code: 1, $x: 1 },
    ]);
  });

  it("stores a composite key as a document, and applies events to envelopes by id_field", async () => {
    const key = '{"id":1,"tenant":"a"}';
    const events = [1, 2].map((n) => change(`{"tenant":"a","id":1,"n":${n}}`, { operation: "update", key }));
    const { send } = testBridge();
    for (const [options, document] of [
      [{ format: "raw" }, { _id: { id: 1, tenant: "a" }, n: 2 }],
      [
        { format: "json", id_field: "${payload:tenant}-${payload:id}" },
        { _id: "a-1", payload: { n: 2 } },
      ],
    ] as const) {
      const { endpoint, documents } = testCollection(db);
      await send(endpoint({ ...options, apply_changes: true }), ...events);
      expect(await documents()).toMatchObject([document]);
      await send(endpoint({ ...options, apply_changes: true }), change("", { operation: "delete", key }));
      expect(await documents()).toEqual([]);
    }
  });

  it("appends change events if _id does not identify the row", async () => {
    const { collection, endpoint } = testCollection(db);
    const events = (["insert", "delete"] as const).map((operation) =>
      change('{"id":1}', { operation, key: '{"id":1}' }),
    );
    await testBridge().send(endpoint(), ...events);
    expect(await collection.countDocuments()).toBe(2);
  });
});

describe("capture", () => {
  const ids = [
    new BSON.MinKey(),
    null,
    1,
    1.5,
    Long.fromString("9007199254740993"),
    new Decimal128("1E+30"),
    "a",
    "$b",
  ];
  const moreIds = [
    new Map([
      ["2", 1],
      ["1", 2],
    ]),
    new Map([
      ["1", 2],
      ["2", 1],
    ]),
    new UUID(),
    new ObjectId(),
    true,
    new Date(5),
  ];
  const values = {
    long: Long.fromInt(5),
    double: new Double(1),
    nan: Number.NaN,
    decimal: new Decimal128("1234567890123456789012345678901.230"),
    date: new Date(-1),
    binary: Buffer.from([255, 0]),
    reference: new Map<string, unknown>([
      ["$ref", "fs.files"],
      ["$id", 1],
    ]),
    nested: new Map<string, unknown>([
      ["__proto__", [new BSON.Timestamp({ t: 1, i: 2 }), /x/i]],
      ["_bsontype", "x"],
      ["0", 1],
    ]),
  };

  it("copies every BSON type and _id type byte for byte with json_mode: canonical", async () => {
    const [from, to] = [testCollection(db), testCollection(db)];
    const { drain } = testBridge();
    const route = {
      input: from.endpoint({ json_mode: "canonical", cursor_id: "c" }),
      output: to.endpoint({ format: "raw", apply_changes: true }),
      batch_size: 1,
    };
    const bytes = async ({ collection }: typeof to) =>
      (await collection.find({}, { raw: true }).sort("_id").toArray()).map((raw) =>
        Buffer.from(raw as never).toString("hex"),
      );
    const documents = [...ids, ...moreIds].map((_id) => ({ _id, ...values }));
    await from.collection.insertMany(documents, { forceServerObjectId: true });
    await drain(route);
    expect(await bytes(to)).toHaveLength(documents.length);
    expect(await bytes(to)).toEqual(await bytes(from));
    await from.collection.updateMany({}, { $set: { updated: true } });
    await from.collection.deleteOne({ _id: moreIds[0]! });
    await drain(route);
    expect(await bytes(to)).toEqual(await bytes(from));
  });

  it("writes plain strings and numbers with json_mode: plain", async () => {
    const { collection, endpoint } = testCollection(db);
    const { drain, texts, sink } = testBridge();
    const { decimal, date, binary, nan } = values;
    await collection.insertOne({ _id: new ObjectId("507f1f77bcf86cd799439011"), decimal, date, binary, nan });
    await drain({ input: endpoint({ json_mode: "plain" }) });
    expect(texts()).toEqual([
      '{"_id":"507f1f77bcf86cd799439011","decimal":1234567890123456789012345678901.230,"date":"1969-12-31T23:59:59.999Z","binary":"ff00","nan":"NaN"}',
    ]);
    expect(sink.messages[0]!.metadata.get(CHANGE_METADATA.key)).toBe('{"_id":"507f1f77bcf86cd799439011"}');
  });

  it("resumes within the snapshot and within a transaction, with the same positions", async () => {
    const { collection, endpoint } = testCollection(db);
    const { bridge } = testBridge();
    const seen: string[] = [];
    async function readOne(): Promise<void> {
      const consumer = await bridge.openConsumer(endpoint({ cursor_id: "c", source_metadata: true }));
      for (const count = seen.length; seen.length === count; ) {
        const { batch, commit } = await consumer.receive(1, new AbortController().signal);
        const position = (name: string) => batch.metadata(0).get(`mqb.src.mongodb_${name}`) ?? "-";
        if (batch.length > 0) seen.push(`${batch.at(0).text()} ${position("snapshot_index")} ${position("ordinal")}`);
        await commit();
      }
      await consumer.close();
    }
    await collection.insertMany([{ _id: 10 }, { _id: 20 }]);
    await readOne();
    await db.client.withSession((session) =>
      session.withTransaction(() => collection.insertMany([{ _id: 1 }, { _id: 2 }], { session })),
    );
    for (let i = 0; i < 3; i++) await readOne();
    expect(seen).toEqual(['{"_id":10} 0 -', '{"_id":20} 1 -', '{"_id":1} - 0', '{"_id":2} - 1']);
  });

  it("stores its start before the first read, and continues after the collection is dropped", async () => {
    const { collection, endpoint } = testCollection(db);
    const { bridge, start, drain, texts, log } = testBridge();
    const input = endpoint({ consume: "capture_new", cursor_id: "c", checkpoint_store: "my_cursors" });
    await collection.insertOne({ _id: 0 });
    await (await bridge.openConsumer(input)).close();
    await collection.insertOne({ _id: 1 });
    await collection.drop();
    expect((await (await start({ input, exit_on_empty: true })).done).accounting).toMatchObject({ dropped: 1 });
    await collection.insertOne({ _id: 2 });
    await drain({ input });
    expect(texts()).toEqual(['{"_id":1}', '{"_id":2}']);
    expect(JSON.stringify(log.entries)).toContain("drop event");
  });

  it("advances the position of a quiet collection", async () => {
    const { collection, endpoint } = testCollection(db);
    await db.createCollection(collection.collectionName);
    const { drain } = testBridge();
    const position = async () => {
      await drain({ input: endpoint({ consume: "capture_new", cursor_id: "c" }) });
      const stored = await db.collection(`mqb_cursors_${collection.collectionName}`).findOne();
      return JSON.parse(stored!["last_value"] as string).value as string;
    };
    const first = await position();
    await testCollection(db).collection.insertMany([{}, {}, {}]);
    expect((await position()) > first).toBe(true);
  });

  it.each([
    [286, "no longer in the oplog"],
    [40573, "this consume mode needs a replica set"],
  ])("fails the route on server error %i and keeps the position", async (errorCode, reason) => {
    const { collection, endpoint } = testCollection(db);
    await db.createCollection(collection.collectionName);
    const { drain, start } = testBridge();
    await drain({ input: endpoint({ cursor_id: "c" }) });
    const cursors = db.collection(`mqb_cursors_${collection.collectionName}`);
    const before = await cursors.findOne();
    const url = await failCommand({ failCommands: ["aggregate"], errorCode });
    const { outcome, error } = await (await start({ input: endpoint({ url, cursor_id: "c" }) })).done;
    expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining(reason)]);
    expect(await cursors.findOne()).toMatchObject({ last_value: before!["last_value"] });
  });

  it("fails the route if the stored event is not in the stream", async () => {
    const [other, { collection, endpoint }] = [testCollection(db), testCollection(db)];
    const { start, sink } = testBridge();
    const changes = other.collection.watch();
    await changes.tryNext();
    await other.collection.insertOne({});
    const { _id: token } = await changes.next();
    await changes.close();
    await collection.insertOne({});
    const name = collection.collectionName;
    const last_value = JSON.stringify(token);
    await db.collection<Doc>(`mqb_cursors_${name}`).insertOne({ _id: `${name}:c`, last_value });
    const { error } = await (await start({ input: endpoint({ cursor_id: "c" }) })).done;
    expect(describeError(error)).toContain("cannot resume");
    expect(sink.messages).toEqual([]);
  });

  it("reads a view, and fails if its _id cannot serve as the position", async () => {
    const { collection, endpoint } = testCollection(db);
    await collection.insertMany([1, 2, 3].map((_id) => ({ _id, v: [1, 2, 3] })));
    const read = async (stage: object) => {
      const name = uniqueName();
      await db.createCollection(name, { viewOn: collection.collectionName, pipeline: [stage] });
      const { start, texts } = testBridge();
      const input = endpoint({ collection: name, consume: "snapshot" });
      const { error } = await (await start({ input, batch_size: 2, exit_on_empty: true })).done;
      return error ? describeError(error) : texts();
    };
    expect(await read({ $project: { _id: 1 } })).toEqual(['{"_id":1}', '{"_id":2}', '{"_id":3}']);
    expect(await read({ $unwind: "$v" })).toContain("unique _id");
    expect(await read({ $project: { _id: 0 } })).toContain("unique _id");
  });

  it("reads each page of a snapshot with an index range", async () => {
    const { collection, endpoint } = testCollection(db);
    const kinds = [(i: number) => i, String, (i: number) => ({ i }), () => new ObjectId(), () => new UUID()];
    await collection.insertMany(Array.from({ length: 200 }, (_, i) => ({ _id: kinds[i % 5]!(i) })));
    await db.setProfilingLevel("all");
    await testBridge().drain({ input: endpoint({ consume: "snapshot" }), batch_size: 20 });
    await db.setProfilingLevel("off");
    const pages = await db.collection("system.profile").find({ ns: collection.namespace, nreturned: 20 }).toArray();
    expect(pages).toHaveLength(10);
    expect(Math.max(...pages.map((page) => page["keysExamined"] as number))).toBeLessThan(25);
  });

  it("retains the changes made during an earlier phase of a sequence", async () => {
    const [first, second] = [testCollection(db), testCollection(db)];
    const { start, sink, texts } = testBridge(standard);
    await first.collection.insertOne({ _id: 1 });
    sink.stall();
    const endpoints = [first.endpoint({ consume: "snapshot" }), second.endpoint({ consume: "capture_new" })];
    await start({ input: { sequence: { endpoints } } });
    await second.collection.insertOne({ _id: 2 });
    sink.release();
    await eventually(() => texts().length === 2, "both phases", WAIT_MS);
  });

  it("gives every subscriber each new message", async () => {
    const { endpoint } = testCollection(db);
    const { start, send, texts } = testBridge();
    await send(endpoint(), "old");
    for (let i = 0; i < 2; i++) await start({ input: endpoint({ consume: "subscriber" }) });
    await send(endpoint(), "new");
    await eventually(() => texts().length === 2, "both deliveries", WAIT_MS);
    expect(texts()).toEqual(["new", "new"]);
  });
});

describe("work queue", () => {
  it("delivers each document whole to one of the competing consumers", async () => {
    const { collection, endpoint, documents } = testCollection(db);
    const { drain, texts } = testBridge();
    const jobs: Doc[] = Array.from({ length: 200 }, (_, i) => ({ _id: i, job: true }));
    const later = { _id: "later", job: true, locked_until: new Date(Date.now() + 3_600_000) };
    const expired = { _id: "expired", job: true, locked_until: new Date(0) };
    const abandoned = { _id: "abandoned", job: true, locked_until: Math.ceil(Date.now() / 1000) + 1, claim_token: "x" };
    await collection.insertMany([...jobs, later, expired, abandoned, { _id: "other" }]);
    const route = { input: endpoint({ consume: "delete", receive_query: '{"job":true}' }), batch_size: 7 };
    await Promise.all([drain(route), drain(route), drain(route)]);
    const delivered = [...jobs, expired, abandoned].map(({ _id }) => JSON.stringify({ _id, job: true }));
    expect(texts().sort()).toEqual(delivered.sort());
    expect(await documents()).toEqual([later, { _id: "other" }]);
  });

  it("delivers in order and deletes documents with any type of _id, over several polls", async () => {
    const { collection, endpoint, documents } = testCollection(db);
    const { drain, texts } = testBridge();
    const bytes = Buffer.alloc(16, 1);
    const others = Array.from({ length: 1100 }, () => new ObjectId());
    const ids = [new UUID(bytes), new BSON.Binary(bytes), { a: new UUID() }, "a", 1.5, new Date(0), ...others];
    await collection.insertMany(ids.map((_id, n) => ({ _id, n, insert_order: n })).reverse());
    await drain({ input: endpoint({ consume: "delete" }), batch_size: 4096 });
    expect(texts().map((text) => (JSON.parse(text) as { n: number }).n)).toEqual([...ids.keys()]);
    expect(await documents()).toEqual([]);
  });

  it("replies to requests", async () => {
    const { collection, endpoint } = testCollection(db);
    const { start, send } = testBridge(standard);
    const request = new Message("a");
    const timedOut = await send(endpoint({ request_reply: true, request_timeout_ms: 1 }), request);
    expect(timedOut).toEqual([expect.stringMatching(/^retryable: .*no reply/)]);
    const replies = send(endpoint({ request_reply: true, format: "raw" }), request, '{"b":1}');
    await expect.poll(() => collection.countDocuments(), { timeout: WAIT_MS }).toBe(3);
    await start({ input: endpoint({ consume: "delete" }), output: { response: {} } });
    expect((await replies).map(textOf)).toEqual(["a", '{"b":1}']);
    expect(((await replies)[0] as Message).id).toBe(request.id);
  });
});

describe("lookup", () => {
  const lookUp = async (output: object, ...keys: unknown[]) =>
    (await testBridge().send(output, ...keys.map((k) => JSON.stringify({ k })))).map(textOf);

  it("serves a batch with one query, by a dotted path into an array", async () => {
    const { collection, endpoint } = testCollection(db);
    await collection.insertMany([
      { _id: 1, a: [{ k: 1 }, { k: new Decimal128("2.0") }] },
      { _id: 2, a: { k: 3 } },
    ]);
    const appName = uniqueName();
    await db.setProfilingLevel("all");
    const output = endpoint({ url: `${MONGODB_URL}/?appName=${appName}`, find: '{"a.k": {"$in": [${payload:k}]}}' });
    const found = await lookUp(output, 3, 2, 4, undefined, 1, 3);
    await db.setProfilingLevel("off");
    expect(found.map((json) => json && (JSON.parse(json) as Doc)._id)).toEqual([2, 1, "", "", 1, 2]);
    expect(await db.collection("system.profile").countDocuments({ appName })).toBe(1);
  });

  it("matches grouped results by _id, and follows the collation", async () => {
    const { collection, endpoint } = testCollection(db);
    await db.createCollection(collection.collectionName, { collation: { locale: "en", strength: 2 } });
    await collection.insertMany([{ k: "a" }, { k: "a" }, { k: "B" }]);
    const aggregate_query = '[{"$match":{"k":{"$in":["${payload:k}"]}}},{"$group":{"_id":"$k","n":{"$sum":1}}}]';
    const found = await lookUp(endpoint({ aggregate_query }), "a", "b", "c");
    expect(found).toEqual(['{"_id":"a","n":2}', '{"_id":"B","n":1}', ""]);
  });

  it.each([
    '[{"$mtch":{"k":${payload:k}}}]',
    '[{"$match":{"k":{"$equals":${payload:k}}}}]',
    '[{"$project":{"q":{"$devide":[1,${payload:k}]}}}]',
    '[{"$match":{"$text":{"$search":"${payload:k}"}}}]',
  ])("does not blame the message for the query %s", async (aggregate_query) => {
    const { collection, endpoint } = testCollection(db);
    await collection.insertOne({ _id: 1 });
    expect(await lookUp(endpoint({ aggregate_query }), 1)).toEqual([expect.stringMatching(/^(?:config|connection): /)]);
  });

  it("does not let a value change the query, and fails only the message that the server rejects", async () => {
    const { collection, endpoint } = testCollection(db);
    await collection.insertOne({ _id: 1, k: "a" });
    expect(await lookUp(endpoint({ find: '{"k":"${payload:k}"}' }), 'x","k":{"$ne":null},"y":"')).toEqual([""]);
    const aggregate_query = '[{"$project":{"q":{"$divide":[1,${payload:k}]}}}]';
    const found = await lookUp(endpoint({ aggregate_query }), 2, 0, { $rand: {} });
    expect(found).toEqual(['{"_id":1,"q":0.5}', permanent("divide"), permanent("operator")]);
  });
});

describe("connection", () => {
  const { port, username, password } = new URL(MONGODB_URL);
  const url = `mongodb://wrong:wrong@localhost:${port}/?directConnection=true`;
  const probe = (options: object, side: "input" | "output" = "input") => {
    const config = schema.parse({
      url,
      database: db.databaseName,
      collection: "probed",
      username,
      password,
      ...options,
    });
    return plugin.endpoints!["mongodb"]!.commands!.probe!(config, fakeContext({ side }));
  };

  it("uses TLS, and prefers the credential fields to the URL", async () => {
    const tls = { required: true, ca_file: process.env["MQB_TEST_CA_FILE"] };
    for (const side of ["input", "output"] as const)
      expect(await probe({ tls }, side)).not.toContainEqual(expect.objectContaining({ ok: false }));
    expect(await db.listCollections({ name: "probed" }).toArray()).toEqual([]);
    expect(await probe({ tls: { required: true } })).toMatchObject([
      { ok: false, detail: expect.stringMatching(/certificate/) },
    ]);
    expect((await probe({ tls: { required: true, accept_invalid_certs: true } }))[0]).toMatchObject({ ok: true });
  });

  it("reports a wrong password, a closed port and a missing permission", async () => {
    const results = await probe({ password: "s3cret-word" });
    expect(results).toMatchObject([{ check: "credentials", ok: false }]);
    expect(JSON.stringify(results)).not.toContain("s3cret-word");
    const closed = await probe({ url: "mongodb://127.0.0.1:1" });
    expect(closed).toMatchObject([{ check: "reachable", detail: expect.stringContaining("ECONNREFUSED") }]);
    await db.command({ createUser: "reader", pwd: "p", roles: ["read"] });
    onTestFinished(async () => void (await db.removeUser("reader")));
    const reader = { url: `${url}&authSource=${db.databaseName}`, username: "reader", password: "p" };
    expect((await probe(reader)).at(-1)).toMatchObject({ ok: true });
    expect((await probe(reader, "output")).at(-1)).toMatchObject({ check: "permissions", ok: false });
    expect((await probe({ ...reader, consume: "delete" })).at(-1)).toMatchObject({ check: "permissions", ok: false });
  });
});
