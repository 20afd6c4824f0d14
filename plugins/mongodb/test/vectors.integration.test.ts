import { readdirSync, readFileSync } from "node:fs";
import { Message } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { BSON, type Collection } from "mongodb";
import { describe, expect, it } from "vitest";
import { type Doc, testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

// Recorded from mq-bridge 1.2.0. The `*.txt` steps are scripts for the Node.js driver.

const db = testDatabase();
const root = new URL("vectors/", import.meta.url);

function read(vector: number, file: string): string {
  const folder = readdirSync(root).find((name) => name.startsWith(`${vector}-`));
  return readFileSync(new URL(`${folder}/${file}`, root), "utf8");
}

interface Line {
  message_id: string;
  payload: string;
  payload_base64?: string;
  metadata?: Record<string, string>;
}

const lines = (text: string): string[] => text.split("\n").filter((line) => line.startsWith("{"));
const records = (vector: number, file: string) => lines(read(vector, file)).map((line) => JSON.parse(line) as Line);
const expected = (vector: number) =>
  records(vector, "expected.out.jsonl").map(({ payload, metadata = {} }) => ({ payload, metadata }));
const shown = (message: Message) => ({
  payload: message.text(),
  metadata: Object.fromEntries([...message.metadata].filter(([name]) => !name.startsWith("mqb.change."))),
});

/** mq-bridge writes generic binary data as an array of bytes, and NaN and infinity as null. */
function asMqBridge({ payload, metadata }: ReturnType<typeof shown>) {
  const bytes = (_: string, base64: string) => JSON.stringify([...Buffer.from(base64, "base64")]);
  const lossy = payload.replace(/\{"\$binary":\{"base64":"([^"]*)","subType":"00"\}\}/g, bytes);
  return { payload: lossy.replace(/\{"\$numberDouble":"\w+"\}/g, "null"), metadata };
}

async function runStep(vector: number, step: string, collection: Collection<Doc>): Promise<void> {
  const scope = { ...BSON, db: { collection: () => collection } };
  const names = Object.keys(scope).filter((name) => /^[A-Z]|^db$/.test(name)) as (keyof typeof scope)[];
  const script = `return (async () => { ${read(vector, `${step}.txt`).replaceAll("c:sequencer", `${collection.collectionName}:sequencer`)} })()`;
  // oxlint-disable-next-line typescript/no-implied-eval
  await new Function(...names, script)(...names.map((name) => scope[name]));
}

describe("the sink writes the documents of vector", () => {
  const masked = (document: Doc) => {
    const { insert_order, created_at, ...rest } = document;
    return BSON.EJSON.serialize({ ...rest, types: [typeof insert_order, typeof created_at] }, { relaxed: false });
  };

  async function write(vector: number, options: object, before: Doc[] = []) {
    const { collection, endpoint } = testCollection(db);
    for (const document of before) await collection.insertOne(document);
    const messages = records(vector, "in.jsonl").map(({ message_id, payload, payload_base64, metadata = {} }) => {
      const bytes = payload_base64 ? Buffer.from(payload_base64, "base64") : payload;
      return new Message(bytes, new Map(Object.entries(metadata)), message_id);
    });
    const results = await testBridge().send(endpoint(options), ...messages);
    const dump = lines(read(vector, "expected.dump.mongo.txt"));
    return {
      collection,
      rejected: results.flatMap((result, i) => (String(result).startsWith("permanent") ? [i + 1] : [])),
      stored: (await collection.find({}, { promoteValues: false }).toArray()).map(masked),
      recorded: dump.map((line) => masked(BSON.EJSON.parse(line, { relaxed: false }))),
    };
  }

  it.each<[number, object, number[], Doc[]?]>([
    [661, { format: "normal" }, []],
    [662, { format: "json" }, []],
    [663, { format: "text" }, []],
    [665, { format: "json", id_field: "id" }, [5, 6, 7, 9]],
    [666, { format: "raw", id_field: "${payload:a}-${metadata:kind}" }, [3, 4]],
    [667, { format: "json", ttl_seconds: 3600 }, []],
    [669, { format: "json", meta_collection: "meta" }, []],
    [670, { format: "json" }, [], [{ _id: new BSON.UUID("01900000-0000-7000-8000-000000000003"), old: true }]],
  ])("%i", async (vector, options, rejectedLines, before) => {
    const { collection, rejected, stored, recorded } = await write(
      vector,
      options,
      Array.isArray(before) ? before : [],
    );
    expect(rejected).toEqual(rejectedLines);
    expect(stored).toHaveLength(recorded.length);
    expect(stored).toEqual(expect.arrayContaining(recorded));
    if (vector === 667) expect((await collection.indexes())[1]).toMatchObject({ expireAfterSeconds: 3600 });
  });

  it("786, but keeps the message id and stores -5 as Int32", async () => {
    const { stored, recorded } = await write(786, { format: "raw" });
    const id = (n: number) => BSON.EJSON.serialize(new BSON.UUID(`01900000-0000-7000-8000-00000000000${n}`));
    const [wrapped, own, numbers, dotted] = recorded;
    expect(stored).toEqual([
      { ...numbers, _id: id(1), neg: { $numberInt: "-5" } },
      own,
      wrapped,
      { ...dotted, _id: id(4) },
    ]);
  });
});

describe("the source reads the messages of vector", () => {
  it.each([678, 679])("%i", async (vector) => {
    const { collection, endpoint } = testCollection(db);
    const { sink, drain } = testBridge();
    await runStep(vector, "before", collection);
    await drain({ input: endpoint({ consume: "snapshot", format: "normal" }), batch_size: 1 });
    expect(sink.messages.map(shown).map(asMqBridge)).toEqual(expected(vector));
  });

  it("793, but delivers an envelope with an extra field whole", async () => {
    const { collection, endpoint } = testCollection(db);
    const { sink, drain } = testBridge();
    await runStep(793, "before", collection);
    await drain({ input: endpoint({ consume: "consumer", format: "normal" }) });
    const extra = { payload: expect.stringContaining('"extra":1'), metadata: { "mq_bridge.original_format": "raw" } };
    const recorded = expected(793).map((one) => (one.payload === "extra member" ? extra : one));
    expect(sink.messages.map(shown).map(asMqBridge)).toEqual(recorded);
    expect(await collection.countDocuments()).toBe(0);
  });

  it("682", async () => {
    const { collection, endpoint } = testCollection(db);
    const { sink, drain } = testBridge();
    for (const step of ["before", "during", "between"]) {
      await runStep(682, step, collection);
      await drain({ input: endpoint({ cursor_id: "c1" }) });
    }
    expect(sink.messages.map(shown).map(asMqBridge)).toEqual(expected(682));
    const name = collection.collectionName;
    const stored = await db.collection<Doc>(`mqb_cursors_${name}`).findOne({ _id: `${name}:c1` });
    expect(JSON.parse(stored!["last_value"] as string)).toMatchObject({
      source: `mongodb_change_stream:${collection.namespace}`,
      value: expect.stringMatching(/^\{"_data":"82[0-9A-F]+"\}$/),
    });
  });

  it("683", async () => {
    const { collection, endpoint } = testCollection(db);
    const { sink, start, texts } = testBridge();
    await runStep(683, "before", collection);
    await start({ input: endpoint({ receive_query: '{"v":{"$gte":2}}' }) });
    await eventually(() => texts().length === 1, "the snapshot", WAIT_MS);
    await runStep(683, "during", collection);
    await collection.insertOne({ _id: "end", v: 9 });
    await eventually(() => texts().at(-1)!.includes("end"), "the changes", WAIT_MS);
    // Whether the update finds its document, and in which state, depends on when it is read.
    const certain = (one: ReturnType<typeof shown>) => one.metadata["mongodb.operation"] !== "update";
    expect(sink.messages.slice(0, -1).map(shown).filter(certain)).toEqual(expected(683).filter(certain));
  });
});

it("a lookup replies as in vector 685", async () => {
  const { collection, endpoint } = testCollection(db);
  await runStep(685, "before", collection);
  const replies = await testBridge().send(endpoint({ find: '{"s": "${payload:k}", "d": {"$gte": 1}}' }), '{"k":"é"}');
  expect((replies as Message[]).map(shown)).toEqual(expected(685));
});
