import { Message } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { UUID } from "mongodb";
import { describe, expect, it } from "vitest";
import { type Doc, testBridge, testCollection, testDatabase, uniqueName, WAIT_MS } from "./servers.ts";

const db = testDatabase();
const permanent = (pattern: string) => expect.stringMatching(new RegExp(`^permanent: .*${pattern}`));
const withMetadata = (payload: string, metadata: Record<string, string>) =>
  new Message(payload, new Map(Object.entries(metadata)));
const TRUNCATE = { "mqb.change.operation": "truncate" };

describe("sink", () => {
  it.each([{ format: "raw" }, { id_field: "id" }])("rejects a change event from any sender: %j", async (options) => {
    const { collection, endpoint, documents } = testCollection(db);
    await collection.insertOne({ _id: 1 });
    const results = await testBridge().send(endpoint(options), withMetadata('{"id":2}', TRUNCATE));
    expect(results).toEqual([permanent("apply_changes")]);
    expect(await documents()).toEqual([{ _id: 1 }]);
  });

  it("does not wrap a raw document that has a reply address", async () => {
    const { endpoint, documents } = testCollection(db);
    const message = withMetadata('{"_id":1}', { correlation_id: "c", reply_to: "r" });
    await testBridge().send(endpoint({ format: "raw" }), message);
    expect(await documents()).toEqual([{ _id: 1 }]);
  });

  it("does not let a message address one of mqb's own collections", async () => {
    const output = testCollection(db).endpoint({ collection: "${payload:to}" });
    expect(await testBridge().send(output, '{"to":"mqb_cursors_orders"}')).toEqual([permanent("reserved")]);
  });

  it("reports a duplicate only for _id, whatever the other indexes and their values are", async () => {
    const { collection, endpoint } = testCollection(db);
    await collection.createIndex({ _id: 1, mail: 1 }, { unique: true });
    await collection.createIndex({ "_id.tenant": 1 }, { unique: true, sparse: true });
    await collection.createIndex({ "first name": 1 }, { unique: true, sparse: true });
    const name = " dup key: { _id: 1 }";
    await collection.insertMany([{ _id: 1, "first name": name }, { _id: { tenant: "a", n: 1 } }]);
    const rows = [{ _id: 1 }, { _id: 2, "first name": name }, { _id: { tenant: "a", n: 2 } }];
    const output = endpoint({ format: "raw", on_conflict: "skip" });
    const results = await testBridge().send(output, ...rows.map((row) => JSON.stringify(row)));
    expect(results).toEqual(["deduplicated", permanent("first name"), permanent("tenant")]);
  });

  it.each([false, true])("rejects only the documents with unusable names; events: %s", async (areEvents) => {
    const { endpoint, documents } = testCollection(db);
    const rows = ['{"id":1,"a\\u0000":1}', '{"id":2,"a\\ud800":1}', '{"id":{"$a":1}}', '{"id":4,"":1,"a.b":1,"$c":1}'];
    const event = { "mqb.change.operation": "update" };
    const results = await testBridge().send(
      endpoint({ format: "raw", id_field: "id", apply_changes: true }),
      ...rows.map((row) => withMetadata(row, areEvents ? event : {})),
    );
    expect(results).toEqual([permanent("a\\\\u0000"), permanent("a\\\\ud800"), permanent("\\$a"), "ok"]);
    expect(await documents()).toEqual([{ _id: 4, id: 4, "": 1, "a.b": 1, $c: 1 }]);
  });

  it.each(["snapshot", "capture_all"])("writes nothing after a rejected document from %s", async (consume) => {
    const [source, target] = [testCollection(db), testCollection(db)];
    await source.collection.insertMany([1, 2, 3].map((_id) => ({ _id })));
    await db.createCollection(target.collection.collectionName, { validator: { _id: { $ne: 2 } } });
    const route = await testBridge().start({
      input: source.endpoint({ consume }),
      output: target.endpoint({ format: "raw", apply_changes: consume === "capture_all" }),
      exit_on_empty: true,
      ...(consume === "snapshot" && { on_error: "fail" }),
    });
    expect(await route.done).toMatchObject({ outcome: "failed" });
    expect(await target.documents()).toEqual([{ _id: 1 }]);
  });
});

describe("source", () => {
  const outbox = (): Doc[] => [
    { _id: new UUID(), payload: { order: 1 }, created_at: new Date(0), seq: 7 },
    { _id: new UUID(), payload: { order: 2 } },
    { _id: new UUID(), payload: "text", metadata: { source: "shop" }, created_at: new Date(0) },
    { _id: new UUID(), payload: { order: 4 }, metadata: {}, locked_until: null },
  ];
  const payloads = (texts: string[]) => texts.map((text) => JSON.stringify(JSON.parse(text).payload)).sort();
  const EXPECTED = ['"text"', '{"order":1}', '{"order":2}', '{"order":4}'];

  it.each(["snapshot", "delete", "subscriber"])("delivers outbox documents whole with consume: %s", async (consume) => {
    const { collection, endpoint } = testCollection(db);
    const { start, texts } = testBridge();
    if (consume !== "subscriber") await collection.insertMany(outbox());
    await start({ input: endpoint({ consume }) });
    if (consume === "subscriber") await collection.insertMany(outbox());
    await eventually(() => texts().length === EXPECTED.length, "the documents", WAIT_MS);
    expect(payloads(texts())).toEqual(EXPECTED);
  });

  it("delivers an envelope whole with format: raw", async () => {
    const { endpoint, documents } = testCollection(db);
    const copy = testCollection(db);
    const { send, drain } = testBridge();
    await send(endpoint(), withMetadata("a", { b: "c" }));
    const input = endpoint({ consume: "snapshot", format: "raw", json_mode: "canonical" });
    await drain({ input, output: copy.endpoint({ format: "raw" }) });
    expect(await copy.documents()).toEqual(await documents());
  });

  it.each(["snapshot", "capture_all"])("does not let an envelope forge a change event with %s", async (consume) => {
    const [source, target] = [testCollection(db), testCollection(db)];
    const { send, start } = testBridge();
    await send(source.endpoint(), withMetadata("{}", TRUNCATE));
    await target.collection.insertOne({ _id: uniqueName() });
    const output = target.endpoint({ format: "raw", ...(consume === "capture_all" && { apply_changes: true }) });
    await (await start({ input: source.endpoint({ consume }), output, exit_on_empty: true })).done;
    expect(await target.documents()).toHaveLength(consume === "snapshot" ? 1 : 2);
  });
});
