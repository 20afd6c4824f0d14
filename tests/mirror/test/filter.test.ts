import { checkRoute, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import postgres from "@mqb/postgres";
import { batchOf, Message, type OutputCapabilities } from "@mqb/sdk";
import { type ChangeEvent, writeChangeEvent } from "@mqb/sdk/tables";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { CollectingPublisher, fakeContext } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it } from "vitest";

const PUBLIC = "status == 'public'";
const KEY = '{"id":1}';
const TABLE = { appliesChanges: true, completesUpdates: true };

function change(payload: object, event: ChangeEvent, headers: Record<string, string> = {}): Message {
  const metadata = new Map(Object.entries(headers));
  writeChangeEvent(metadata, { key: KEY, ...event });
  return new Message(JSON.stringify(payload), metadata);
}

/** Sends one message of a change stream through a filter. Returns what the sink gets, or the error. */
async function send(message: Message, below: Partial<OutputCapabilities> = {}, options: object = {}, forwards = false) {
  const filter = standard.middlewares!["filter"]!;
  const config = await filter.schema["~standard"].validate({ expression: PUBLIC, apply_changes: true, ...options });
  if (config.issues) throw new Error("the configuration is invalid");

  const sink = new CollectingPublisher();
  const context = fakeContext({ plugins: [expression], side: "output", below });
  const routeInput = { changes: true, forwardsChanges: forwards };
  const publisher = await filter.output!(sink, config.value, Object.assign(context, { routeInput }));
  const [outcome] = (await publisher.send(batchOf([message]), context.signal)) ?? [];
  if (outcome?.type === "failed") return outcome.error;

  const [sent] = sink.messages;
  const metadata = [...(sent?.metadata ?? [])].map(([name, value]) => [name.replace("mqb.change.", ""), value]);
  return sent && { payload: Buffer.from(sent.payload).toString(), ...Object.fromEntries(metadata) };
}

describe("a filter on the columns of change events", () => {
  const hidden = { id: 1, status: "private", note: "secret" };
  const visible = { id: 1, status: "public", note: "open" };
  const deleted = { payload: KEY, operation: "delete", key: KEY };
  const needsFullIdentity = { hint: expect.stringContaining("REPLICA IDENTITY FULL") };

  it.each(["update", "delete"] as const)("reduces the %s of a hidden row to a delete of its key", async (operation) => {
    const message = change(hidden, { operation, oldRow: JSON.stringify(hidden) }, { "mysql.operation": operation });
    expect(await send(message)).toEqual({ ...deleted, "mysql.operation": "delete" });
  });

  it("deletes the previous key of a row that moves out of sight", async () => {
    const headers = { "mysql.operation": "update", "mysql.key": "[2]", "mysql.old_key": "[1]" };
    const message = change({ ...hidden, id: 2 }, { operation: "update", key: '{"id":2}', previousKey: KEY }, headers);
    expect(await send(message)).toEqual({ ...deleted, "mysql.operation": "delete", "mysql.key": "[1]" });
  });

  it("inserts a row that starts to match, without its hidden past", async () => {
    const message = change(visible, { operation: "update", oldRow: JSON.stringify(hidden) });
    expect(await send(message)).toEqual({ payload: JSON.stringify(visible), operation: "insert", key: KEY });
  });

  it("gives a sink that applies changes the old row only if the sink has it", async () => {
    const [wasVisible, wasHidden] = [JSON.stringify(visible), JSON.stringify(hidden)];
    const update = (oldRow: string) => send(change(hidden, { operation: "update", oldRow }), TABLE);
    expect(await update(wasVisible)).toEqual({ ...deleted, old_row: wasVisible });
    expect(await update(wasHidden)).toBeUndefined();
  });

  it("deletes for a hidden insert only if an earlier delete may be missing", async () => {
    const message = change(hidden, { operation: "insert" });
    expect(await send(message, TABLE)).toBeUndefined();
    expect(await send(message, TABLE, {}, true)).toEqual(deleted);
  });

  it("deletes a row for which the expression fails, if on_error drops it", async () => {
    const options = { expression: "note > 1", on_error: "drop" };
    expect(await send(change(visible, { operation: "update" }), TABLE, options)).toEqual(deleted);
  });

  it("never reveals a hidden row that is its own key", async () => {
    const keyed = (row: object) => ({ key: JSON.stringify(row), isRowKey: true });
    const update = change(hidden, { operation: "update", ...keyed(hidden), previousKey: JSON.stringify(visible) });
    expect(await send(change(hidden, { operation: "delete", ...keyed(hidden) }))).toBeUndefined();
    expect(JSON.stringify(await send(update))).toMatch(/^(?!.*secret).*"delete"/);
  });

  it("takes an omitted value from the old row, or fails if it is needed", async () => {
    const omitsStatus = { operation: "update", unchanged: ["status"] } as const;
    const omitsNote = change({ id: 1, status: "public" }, { operation: "update", unchanged: ["note"] });

    const completed = await send(change({ id: 1 }, { ...omitsStatus, oldRow: JSON.stringify(visible) }));
    expect(completed).toMatchObject({ payload: '{"id":1,"status":"public"}', operation: "update" });
    expect(await send(change({ id: 1 }, omitsStatus), TABLE)).toMatchObject(needsFullIdentity);

    expect(await send(omitsNote)).toMatchObject(needsFullIdentity);
    expect(await send(omitsNote, TABLE)).toMatchObject({ operation: "update", requires_row: "true" });
    expect(await send(omitsNote, {}, { expression: "id == 1" })).toMatchObject({ operation: "update" });
    expect(await send(omitsNote, {}, { expression: "status == 'other'" })).toEqual(deleted);
  });

  it("selects events by metadata, or if it is told to", async () => {
    const update = change(hidden, { operation: "update" });
    expect(await send(update, TABLE, { expression: "meta['mqb.change.operation'] == 'insert'" })).toBeUndefined();
    expect(await send(update, {}, { apply_changes: undefined })).toBeUndefined();
    await expect(send(update, {}, { expression: `meta.a == 'b' or ${PUBLIC}` })).rejects.toThrow("both columns and");
  });
});

describe("the steps of a change stream", () => {
  const registry = createRegistry([standard, expression, transform, postgres, sqlite]);
  const table = { sqlx: { url: "sqlite://m.db", table: "t", columns: "auto", apply_changes: true } };
  const problemsOf = (middlewares: object[], output: object = table, consume = "capture_new") => {
    const input = { postgres_cdc: { url: "postgres://app@localhost/shop", publication: "p", consume }, middlewares };
    const { problems } = checkRoute(registry, "r", { input, output });
    return problems.map(({ code, level, message }) => (code === "MQB_CONFIG_CHANGES" ? level : message));
  };
  const copyColumn = { edit: { metadata: { s: "${payload:status}" } } };
  const mixed = { filter: `meta.a == 'b' or ${PUBLIC}` };

  it.each([
    ["a filter on columns", [], problemsOf([{ filter: PUBLIC }])],
    ["a filter on metadata", [], problemsOf([{ filter: "meta.a == 'b'" }])],
    ["a filter on both", ["error"], problemsOf([mixed])],
    ["a filter on both in a snapshot", [], problemsOf([mixed], table, "snapshot")],
    ["a filter on the time", ["warning"], problemsOf([{ filter: "d(at) > d()" }])],
    ["a filter of events", ["error"], problemsOf([{ filter: { expression: PUBLIC, apply_changes: false } }])],
    ["a filter before a broker", ["warning"], problemsOf([{ filter: PUBLIC }], { memory: { topic: "a" } })],
    ["a switch on columns", ["error"], problemsOf([], { switch: { when: [{ if: PUBLIC, to: table }] } })],
    [
      "a switch before a broker",
      ["warning"],
      problemsOf([], { switch: { when: [{ if: PUBLIC, to: { memory: { topic: "a" } } }] } }),
    ],
    ["a fanout of filters", [], problemsOf([], { fanout: [{ ...table, middlewares: [{ filter: PUBLIC }] }] })],
    ["a filter on a copy of a column", ["error"], problemsOf([{ filter: "meta.s == 'a'" }, copyColumn])],
    ["a split", ["error"], problemsOf([{ split: { path: "items" } }])],
  ])("%s: %j", (_, expected, levels) => {
    expect(levels).toEqual(expected);
  });
});
