import { deepEqual, equal, ok } from "node:assert/strict";
import { type Disposition, Message, type Outcome, reply } from "@mqb/core/plugin";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, sourceReplies, sourceWithoutReplies, stored } from "../requirements.ts";

export const replies: readonly ConnectorScenario[] = [
  {
    name: "a reply reaches the requester",
    skipReason: requires(sourceReplies),
    async run(lab) {
      const reader = lab.reader();
      const consumer = await reader.open();
      const requesting = sendRequests(lab, lab.messages(3));
      requesting.catch(() => {});
      const received = await reader.take(3);
      await reader.commit(received, replyTo(lab));
      const responses = await lab.withTimeout(requesting, "the replies");
      deepEqual(
        responses.map((message) => message.text()),
        ["reply 0", "reply 1", "reply 2"],
      );

      for (const { metadata } of received.messages) {
        const isRequest = lab.subject.input?.listener || (consumer.isRequest?.(metadata) ?? metadata.has("reply_to"));
        ok(isRequest, "a failed request would get no error reply: set the metadata reply_to, or implement isRequest");
      }
    },
  },
  {
    name: "a reply counts as an ack if the source does not support replies",
    skipReason: requires(acknowledges, sourceWithoutReplies, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      const reader = lab.reader();
      await reader.commit(await reader.take(3), replyTo(lab));
      await reader.close();
      deepEqual(await lab.remaining(), []);
    },
  },
];

function replyTo(lab: ConnectorLab): (message: Message) => Disposition {
  return (message) => reply(new Message(`reply ${lab.numberOf(message)}`));
}

async function sendRequests(lab: ConnectorLab, requests: readonly Message[]): Promise<readonly Message[]> {
  const { request } = lab.target;
  if (request) return Promise.all(requests.map((message) => request.call(lab.target, message, lab.context("output"))));
  if (!lab.subject.output?.replies) {
    throw new TypeError(`the sink of "${lab.tested.endpoint}" cannot send requests: give the target a \`request\``);
  }
  const outcomes = await lab.send(await lab.publisher(), requests);
  return outcomes.map((outcome: Outcome) => {
    ok(outcome.type === "replied", `the outcome is ${outcome.type}`);
    equal(outcome.message.payload.length > 0, true);
    return outcome.message;
  });
}
