import { createSplitter } from "@mqb/net/http-client";
import { batchOf, Message, type MessageBatch } from "@mqb/sdk";

/** Yields the data of server-sent events as they arrive, with the metadata `sse_id` and `sse_event`. */
export async function* eventsOf(bytes: AsyncIterable<Buffer>, maxBytes: number): AsyncGenerator<MessageBatch> {
  const splitter = createSplitter("sse", maxBytes);
  for await (const chunk of bytes) {
    const messages = splitter.push(chunk).map(({ payload, id, event }) => {
      const metadata = Object.entries({ ...(id && { sse_id: id }), ...(event && { sse_event: event }) });
      return new Message(payload, new Map(metadata));
    });
    if (messages.length > 0) yield batchOf(messages);
  }
}
