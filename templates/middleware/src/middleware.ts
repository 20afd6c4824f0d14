import type { Message } from "@mqb/sdk";
import type { PostmarkConfig } from "./config.ts";

/** Runs once when the middleware opens. The returned function maps one message to any number of messages. */
export function createMarker({ mark, key, once }: PostmarkConfig): (message: Message) => Message[] {
  return (message) => {
    if (once && message.metadata.get(key) === mark) return [];
    return [message.with({ metadata: [[key, mark]] })];
  };
}
