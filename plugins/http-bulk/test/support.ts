import { batchOf, Message, type Outcome, type Side, systemClock } from "@mqb/sdk";
import { type ChangeEvent, writeChangeEvent } from "@mqb/sdk/tables";
import standard from "@mqb/standard";
import { fakeContext, type FakeContextOverrides } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import plugin from "../src/index.ts";

export const never = new AbortController().signal;

async function prepare(name: string, written: object, overrides: FakeContextOverrides & { side: Side }) {
  const definition = plugin.endpoints![name]!;
  const result = await definition.schema["~standard"].validate(written);
  if (result.issues) throw new Error(JSON.stringify(result.issues));
  const context = fakeContext({ ...overrides, clock: systemClock, plugins: [plugin, standard] });
  return { definition, config: result.value as never, context };
}

/** Opens an output and returns a function that sends one batch. */
export async function output(name: string, written: object, overrides: FakeContextOverrides = {}) {
  const { definition, config, context } = await prepare(name, written, { ...overrides, side: "output" });
  const publisher = await definition.output!.open(config, context);
  onTestFinished(() => publisher.close());
  return async (...items: (Message | string | object)[]): Promise<string[]> => {
    const messages = items.map((item) =>
      item instanceof Message ? item : new Message(typeof item === "string" ? item : JSON.stringify(item)),
    );
    const outcomes = await publisher.send(batchOf(messages), never);
    return outcomes?.map(summarize) ?? items.map(() => "accepted");
  };
}

/** The payload of a reply, the kind of a failure, or the type of any other outcome. */
function summarize(outcome: Outcome): string {
  if (outcome.type === "replied") return outcome.message.text();
  return outcome.type === "failed" ? (outcome.error as { kind: string }).kind : outcome.type;
}

/** Sends one invalid document and returns its error. */
export async function rejection(name: string, written: object, document: object): Promise<unknown> {
  const { definition, config, context } = await prepare(name, written, { side: "output" });
  const publisher = await definition.output!.open(config, context);
  onTestFinished(() => publisher.close());
  const [outcome] = (await publisher.send(batchOf([new Message(JSON.stringify(document))]), never)) ?? [];
  return outcome?.type === "failed" ? outcome.error : undefined;
}

export async function input(name: string, written: object, overrides: FakeContextOverrides = {}) {
  const { definition, config, context } = await prepare(name, written, { ...overrides, side: "input", drain: {} });
  const consumer = await definition.input!.open(config, context);
  onTestFinished(() => consumer.close());
  return consumer;
}

/** Returns the payloads of an input that ends. */
export async function readAll(consumer: Awaited<ReturnType<typeof input>>): Promise<string[]> {
  const payloads: string[] = [];
  for (;;) {
    const delivery = await consumer.receive(700, never).catch((error: { kind: string }) => {
      if (error.kind !== "end") throw error;
    });
    if (!delivery) return payloads;
    for (const message of delivery.batch) payloads.push(message.text());
    await delivery.commit(undefined);
  }
}

export async function probe(name: string, written: object) {
  const { definition, config, context } = await prepare(name, written, { side: "output" });
  return (await definition.commands!.probe!(config, context)).map(({ check, ok }) => `${check} ${ok}`);
}

export function change(operation: ChangeEvent["operation"], row: object, event: Partial<ChangeEvent> = {}): Message {
  const metadata = new Map<string, string>();
  writeChangeEvent(metadata, { ...event, operation });
  return new Message(JSON.stringify(row), metadata);
}

/** Every kind of change event, and the documents that must remain. */
export const CHANGES = {
  events: [
    change("delete", { id: 9 }),
    change("insert", { id: 8, title: "truncated" }),
    change("truncate", {}),
    change("insert", { id: 1, title: "a", body: "long 1" }),
    change("insert", { id: 2, title: "b", body: "long 2" }),
    change("insert", { id: 3, title: "c", body: "long 3" }),
    change("update", { id: 1, title: "a2" }, { unchanged: ["body"] }),
    change("update", { id: 4, title: "b" }, { key: '{"id":4}', previousKey: '{"id":2}', unchanged: ["body"] }),
    change("delete", { id: 3, title: null }),
    change("insert", { id: 2, title: "reused" }),
  ],
  documents: [
    { id: 1, title: "a2", body: "long 1" },
    { id: 2, title: "reused" },
    { id: 4, title: "b", body: "long 2" },
  ],
};

const move = (from: number, id: number) =>
  change(
    "update",
    { id },
    { key: `{"id":${id}}`, previousKey: `{"id":${from}}`, unchanged: ["body"], position: `${id}` },
  );

/** Two rows swap their keys in updates that omit a column. */
export const SWAP = {
  rows: [1, 2].map((id) => change("insert", { id, body: `long ${id}` })),
  events: [move(1, 9), move(2, 1), move(9, 2)],
  documents: [
    { id: 1, body: "long 2" },
    { id: 2, body: "long 1" },
  ],
};
