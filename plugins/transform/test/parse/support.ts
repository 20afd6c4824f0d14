import { batchOf, describeError, Message, type MessageBatch } from "@mqb/core/plugin";
import { CollectingPublisher, FakeClock, fakeContext } from "@mqb/testkit";
import plugin, { type ParseConfig } from "../../src/index.ts";
import { never } from "../support.ts";

export const definition = plugin.middlewares!["parse"]!;

export async function settingsOf(config: ParseConfig): Promise<unknown> {
  const result = await definition.schema["~standard"].validate(config);
  if (result.issues) throw new Error(JSON.stringify(result.issues));
  return result.value;
}

/** Sends a batch through the step. Returns the messages that reach the sink, and the errors of the others. */
export async function send(config: ParseConfig, batch: MessageBatch, now = "2026-06-15T12:00:00Z") {
  const sink = new CollectingPublisher();
  const clock = new FakeClock(Date.parse(now));

  const publisher = await definition.output!(sink, await settingsOf(config), fakeContext({ clock }));
  const outcomes = (await publisher.send(batch, never)) ?? [];
  const errors = outcomes.flatMap((outcome) => (outcome.type === "failed" ? [outcome.error] : []));
  return { messages: sink.messages, errors };
}

/** Returns the payload that a line becomes, or else the text of its error. */
export async function parsedText(config: ParseConfig, line: string | Uint8Array, now?: string): Promise<string> {
  const { messages, errors } = await send(config, batchOf([new Message(line)]), now);
  return messages[0]?.text() ?? describeError(errors[0]);
}

export async function parsed(config: ParseConfig, line: string, now?: string): Promise<unknown> {
  return JSON.parse(await parsedText(config, line, now));
}
