import { ChangeIds, StreamConsumer } from "@mqb/cdc";
import { type Message, nack, Session, systemClock } from "@mqb/core/plugin";
import { recordingLogger, within } from "@mqb/testkit";
import { afterEach, beforeEach, expect, it } from "vitest";
import { connect } from "../../src/cdc/server/connection.ts";
import { METADATA_NAMES } from "../../src/cdc/server/lsn.ts";
import { SlotReader, type SlotReaderSetup } from "../../src/cdc/stream/slot-reader.ts";
import { ValueForms } from "../../src/values/forms.ts";
import { FakeServer } from "./fake-server.ts";
import { pgoutput, recorded, summarize } from "./feed.ts";

let server: FakeServer;
const queried: (readonly number[])[] = [];
let respond: () => void = () => {};

beforeEach(async () => {
  server = await FakeServer.listen();
  queried.length = 0;
});
afterEach(() => server.close());

async function openStream(): Promise<StreamConsumer> {
  const signal = new AbortController().signal;
  const client = await connect({ url: server.url }, { path: "input", baseDir: "/", signal }, true);
  const types = new ValueForms();
  const context = { clock: systemClock, session: new Session(), acks: { standby: () => () => {} } };
  const setup: SlotReaderSetup = {
    ...context,
    client,
    command: "START_REPLICATION",
    slot: "s",
    publication: "p",
    target: "db",
    tickMs: 60_000,
    idleTimeoutMs: 60_000,
    types,
    queryCatalog: async (relation) => {
      const wanted = relation.columns.map(({ type }) => type);
      if (wanted.every((type) => types.has(type))) return [relation];
      queried.push(wanted);
      await new Promise<void>((resolve) => {
        respond = resolve;
      });
      for (const type of wanted) if (!types.has(type)) types.set(type, { kind: "array", element: 23, delimiter: "," });
      return [relation];
    },
    splitsKeyChange: false,
    isTemporary: false,
    log: recordingLogger(),
    serverEnd: () => Promise.resolve(0n),
  };
  const fields = { ids: new ChangeIds("fnv1a"), names: METADATA_NAMES, source: "s", sourceMetadata: false };
  return StreamConsumer.open(
    { target: "db", position: 0n, end: undefined, fields, checkpointer: undefined, context, release: async () => {} },
    (host) => new SlotReader(setup, host),
  );
}

async function take(consumer: StreamConsumer, count: number): Promise<Message[]> {
  const messages: Message[] = [];
  while (messages.length < count) {
    const delivery = await within(consumer.receive(100, new AbortController().signal), "changes");
    messages.push(...delivery.batch);
    await delivery.commit();
  }
  return messages;
}

it("reads a stream to its end, confirms acks and closes gracefully", async () => {
  const consumer = await openStream();
  server.send(recorded("changes"));
  const messages = await take(consumer, 13);
  const last = consumer.status().details!["confirmed_lsn"];
  expect(messages.at(-1)!.metadata.get("postgres.lsn")).toBe(last);
  expect(consumer.status().details!["unsettled"]).toBe(0);
  await consumer.close();
  const [high, low] = String(last).split("/");
  expect(server.confirmed.at(-1)).toBe((BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`));
  await expect(consumer.receive(1, new AbortController().signal)).rejects.toMatchObject({
    code: "MQB_CLOSED",
  });
});

it("redelivers from a nacked change without advancing the position", async () => {
  const consumer = await openStream();
  const messages = [pgoutput.begin(), pgoutput.relation(1, [["id", 23, true]]), pgoutput.insert(1, ["1"])];
  for (const message of [...messages, pgoutput.insert(1, ["2"]), pgoutput.commit(100)]) server.message(message);
  const delivery = await consumer.receive(10, new AbortController().signal);
  await delivery.commit([{ type: "ack" }, nack(new Error("no"))]);
  expect(consumer.status().details!["confirmed_lsn"]).toBe("0/0");
  expect((await take(consumer, 1)).map(summarize)).toEqual(['insert [2] {"id":2}']);
  expect(consumer.status().details!["confirmed_lsn"]).toBe("0/64");
  await consumer.close();
});

it("pauses the stream while it queries unknown types", async () => {
  const consumer = await openStream();
  const table = pgoutput.relation(1, [
    ["id", 23, true],
    ["v", 20_000, false],
  ]);
  for (const message of [pgoutput.begin(), table, pgoutput.insert(1, ["1", "{1,2}"]), pgoutput.commit(100)])
    server.message(message);
  const waiting = take(consumer, 1);
  await within(
    new Promise<void>((resolve) => {
      const poll = (): void => (queried.length > 0 ? resolve() : void setImmediate(poll));
      poll();
    }),
    "the catalog query",
    5000,
  );
  expect(queried).toEqual([[23, 20_000]]);
  expect(consumer.status().details!["unsettled"]).toBe(0);
  respond();
  expect((await waiting).map(summarize)).toEqual(['insert [1] {"id":1,"v":[1,2]}']);
  await consumer.close();
});

it("fails pending receives when the server disconnects", async () => {
  const consumer = await openStream();
  const waiting = consumer.receive(1, new AbortController().signal);
  await server.close();
  await expect(waiting).rejects.toMatchObject({ kind: "connection" });
  await consumer.close();
});
