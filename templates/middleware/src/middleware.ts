import { eachMessage, type Message, type Stage } from "@mqb/sdk";
import type { PostmarkConfig } from "./config.ts";

/** Runs once when the middleware opens. */
export function createStage(config: PostmarkConfig): Stage {
  return eachMessage((message) => addMark(message, config));
}

/** Returns the message with the mark, or no message. */
export function addMark(message: Message, { mark, key, once }: PostmarkConfig): Message[] {
  if (once && message.metadata.get(key) === mark) return [];
  return [message.with({ metadata: [[key, mark]] })];
}
