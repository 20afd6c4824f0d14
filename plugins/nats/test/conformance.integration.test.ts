import { Message } from "@mqb/core/plugin";
import { type ConnectorUnderTest, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import plugin from "../src/index.ts";
import { durableName } from "../src/subjects.ts";
import { addressOf, freshName, NATS_URL, SPARE_URL, serverUrl, urlOf, withServer } from "./servers.ts";
import {
  addConsumer,
  changeSubjects,
  createConsumer,
  publishAll,
  removeConsumer,
  removeStream,
  request,
} from "./system.ts";

/** Shortens the redelivery of messages that are in transit when a connection breaks. */
const ACK_WAIT_MS = 10_000;
/** The network scenarios break connections often, and tolerate the duplicates that a stall causes with this value. */
const PROXIED_ACK_WAIT_MS = 2000;

/** Uses a new stream for each test. */
function streamed(url: string): ConnectorUnderTest {
  return {
    plugin,
    endpoint: "nats",
    config: { input: { url, stream: "s", subject: "s.a" }, output: { url, stream: "s", subject: "s.a" } },
    fixture: {
      environmentFaults: [
        {
          name: "the stream no longer holds the subject",
          inject({ output }) {
            const { stream } = output as { stream: string };
            return changeSubjects(url, stream);
          },
        },
        {
          name: "the subject and the consumer are removed",
          side: "input",
          async inject({ input }) {
            const { stream, subject } = input as { stream: string; subject: string };
            const repair = await changeSubjects(url, stream);
            await removeConsumer(url, stream, subject);
            return async () => {
              await repair();
              await addConsumer(url, stream, subject, ACK_WAIT_MS, durableName(stream, subject));
            };
          },
        },
      ],
      server: addressOf(url),
      sharesConnection: ["input", "output"],
      reportsBacklog: true,
      competingReaders: true,
      redeliveryTimeoutMs: PROXIED_ACK_WAIT_MS,
      rejectedMessage: () => tooLarge(),
      sendAsClient: ({ input }, messages) => publishAll(url, (input as { subject: string }).subject, messages),
      invalidConfigs: [
        { name: "an input without a stream", side: "input", config: { url, subject: "a" } },
        {
          name: "a subject outside of the stream",
          side: "output",
          config: { url, stream: freshName(), subject: freshName() },
        },
        { name: "no stream for the subject", side: "output", config: { url, subject: freshName() } },
      ],
      fresh: async () => {
        const stream = freshName();
        const side = { stream, subject: `${stream}.a` };
        await createConsumer(url, side.stream, side.subject, ACK_WAIT_MS);
        await addConsumer(url, side.stream, side.subject, PROXIED_ACK_WAIT_MS, "proxied");
        return {
          input: { url, ...side },
          output: { url, ...side },
          via: (address) => ({
            input: { url: urlOf(address), ...side, durable: "proxied" },
            output: { url: urlOf(address), ...side },
          }),
          request: (message) => request(url, side.subject, message, "header"),
          cleanup: () => removeStream(url, stream),
        };
      },
    },
  };
}

/** Exceeds the test server's max_payload of 2 MiB. */
function tooLarge(): Message {
  return new Message(Buffer.alloc(3 * 1024 * 1024));
}

const OLD_URL = serverUrl("nats-old", "nats://127.0.0.1:24252");

const core: ConnectorUnderTest = {
  plugin,
  endpoint: "nats",
  config: coreSides(NATS_URL, "core"),
  fixture: {
    environmentFaults: { none: "permissions need a private server: see permissions.integration.test.ts" },
    ephemeral: true,
    server: addressOf(NATS_URL),
    rejectedMessage: tooLarge,
    fresh: async () => {
      const subject = freshName();
      return {
        ...coreSides(NATS_URL, subject),
        via: (address) => coreSides(urlOf(address), subject),
        request: (message) => request(NATS_URL, subject, message, "native"),
      };
    },
  },
};

function coreSides(url: string, subject: string) {
  return {
    input: { url, stream: "any", subject, no_jetstream: true },
    output: { url, subject, no_jetstream: true },
  };
}

if (process.env["MQB_TEST_NIGHTLY"]) {
  await withServer("nats-old", OLD_URL, () =>
    describe("nats-server 2.9", () => testConnector({ describe, it }, streamed(OLD_URL))),
  );
} else {
  await withServer("nats", NATS_URL, () => {
    describe("JetStream", () => {
      const spare = lockServer("nats-spare");
      const tested = streamed(SPARE_URL);
      testConnector({ describe, it }, { ...tested, fixture: { ...tested.fixture, ...spare } });
    });
    describe("core NATS", () => testConnector({ describe, it }, core));
  });
}
