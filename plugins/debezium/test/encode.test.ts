import { Message } from "@mqb/sdk";
import { type ChangeEvent, type TableDescription, writeChangeEvent } from "@mqb/sdk/tables";
import { ANY_CONFIG, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { recorded, run, summarize, toMessage } from "./support.ts";

const ORDERS: TableDescription = {
  name: "public.orders",
  primaryKey: ["id"],
  columns: [
    { name: "id", type: { kind: "integer", bits: 64 }, nullable: false },
    { name: "price", type: { kind: "decimal", precision: 10, scale: 2 }, nullable: true },
  ],
};

function change(payload: string, event: ChangeEvent): Message {
  const metadata = new Map<string, string>();
  writeChangeEvent(metadata, { table: "public.orders", key: '{"id":1}', position: "1", ...event });
  return new Message(payload, metadata);
}

function encode(messages: readonly Message[], options: object = {}, changes = true) {
  return run(messages, { output: [{ debezium: options }], capabilities: { changes }, tables: [ORDERS] });
}

function record({ metadata, payload }: Message): string {
  const key = metadata.get("mqb.kafka.null_key") ? "null" : metadata.get("mqb.kafka.key");
  if (metadata.get("mqb.kafka.tombstone")) return `${key} tombstone of ${payload.length} bytes`;
  const { op, before, after } = JSON.parse(Buffer.from(payload).toString()) as Record<string, unknown>;
  return `${key} ${op} ${JSON.stringify(before)} ${JSON.stringify(after)}`;
}

function afterOf(message: Message | undefined): unknown {
  return (message!.json() as { payload: { after: unknown } }).payload.after;
}

describe("encoding", () => {
  it("writes each kind of event as Debezium does", async () => {
    const { sent } = await encode([
      change('{"id":1}', { operation: "insert", position: undefined }),
      change('{"id":1}', { operation: "insert" }),
      change('{"id":1,"n":2}', { operation: "update", oldRow: '{"id":1,"n":1}' }),
      change('{"id":1}', { operation: "update", previousKey: '{"id":0}', unchanged: ["note"] }),
      change('{"id":1}', { operation: "delete" }),
      change("{}", { operation: "truncate", key: undefined }),
    ]);
    expect(sent.map(record)).toEqual([
      '{"id":1} r null {"id":1}',
      '{"id":1} c null {"id":1}',
      '{"id":1} u {"id":1,"n":1} {"id":1,"n":2}',
      '{"id":0} d {"id":0} null',
      '{"id":0} tombstone of 0 bytes',
      '{"id":1} c null {"id":1,"note":"__debezium_unavailable_value"}',
      '{"id":1} d {"id":1} null',
      '{"id":1} tombstone of 0 bytes',
      "null t null null",
    ]);
    expect(sent[0]!.json()).toMatchObject({
      source: { name: "shop", schema: "public", table: "orders", snapshot: "true" },
    });
    expect(new Set(sent.map(({ id }) => id)).size).toBe(sent.length);
    const keys = sent.flatMap(({ metadata }) => [...metadata.keys()].filter((key) => key.startsWith("mqb.change.")));
    expect(new Set(keys)).toEqual(new Set(["mqb.change.table"]));
  });

  it("restores the engine's values after decoding, and can be decoded again", async () => {
    const original = recorded().map((one) => toMessage(one));
    const decoded = await run(original, { input: [{ debezium: { old_values: true } }] });
    const encoded = await run(original, {
      input: [{ debezium: { old_values: true } }],
      output: [{ debezium: { schema: true } }],
    });
    const valuesIn = (messages: readonly Message[]) =>
      messages.flatMap(
        (one) => one.text().match(/"(?:price|amount|day|clock|moment|instant|bytes)":(?!null)[^,]+/g) ?? [],
      );
    expect(valuesIn(encoded.sent)).toEqual(valuesIn(original));
    const again = await run(encoded.sent, { input: [{ debezium: { old_values: true } }] });
    // The old key is all that is known of a row whose key has changed.
    const comparable = (messages: readonly Message[]) =>
      messages.map((one) => summarize(one).replace(/ old_row=.*null.*/, ""));
    expect(comparable(again.sent)).toEqual(comparable(decoded.sent));
  });

  it("fails a value that its type cannot hold, unless types makes it a string", async () => {
    const events = [change('{"id":1,"price":"NaN"}', { operation: "insert" })];
    expect((await encode(events, { schema: true })).error).toContain("cannot encode price of public.orders");
    const { sent } = await encode(events, { schema: true, types: { price: "string" } });
    expect(afterOf(sent[0])).toEqual({ id: 1, price: "NaN" });
  });

  it("does not use the description after a middleware has changed the payload", async () => {
    const events = [change('{"id":1,"price":"1.50"}', { operation: "insert" })];
    const rewriter = fakePlugin(
      {},
      { middlewares: { rewrite: { description: "", schema: ANY_CONFIG, output: (inner) => inner } } },
    );
    const through = (...output: object[]) =>
      run(events, { output, capabilities: { changes: true }, tables: [ORDERS] }, rewriter);
    const encoder = { debezium: { schema: true } };
    expect((await through(encoder, { rewrite: {} })).error).toContain("the type of id of public.orders is unknown");
    expect(afterOf((await through({ rewrite: {} }, encoder)).sent[0])).toEqual({ id: 1, price: "AJY=" });
  });

  it("does not turn a sender's metadata into a truncate", async () => {
    const forged = [change("{}", { operation: "truncate" })];
    expect((await encode(forged, {}, false)).error).toContain("apply_changes is not set");
    expect((await encode(forged, { apply_changes: true }, false)).sent.map(record)).toEqual(["null t null null"]);
  });

  it("writes ordinary rows as a snapshot of the configured table", async () => {
    const { sent } = await encode([new Message('{"id":5}')], { table: "public.orders" }, false);
    expect(sent.map(record)).toEqual(['{"id":5} r null {"id":5}']);
  });
});
