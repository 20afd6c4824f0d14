import * as z from "zod";
import { defineOperation } from "../operation.ts";
import { MAX_WAIT_MS } from "../supervisor/tap.ts";
import { messageViewSchema, toMessageView } from "./message-view.ts";

export const routeTap = defineOperation({
  name: "route_tap",
  description: "Return a sample of the messages that a route receives, after its input middlewares",
  mutates: false,
  input: z.strictObject({
    name: z.string().describe("The route's name"),
    after: z.int().min(0).optional().describe("The `cursor` of the previous result"),
    wait_ms: z.int().min(0).max(MAX_WAIT_MS).default(0).describe("How long to wait if there is no new message"),
  }),
  output: z.object({
    messages: z.array(messageViewSchema.extend({ sequence: z.number(), id: z.string(), received_at_ms: z.number() })),
    cursor: z.number(),
    skipped: z.number().describe("Messages since `after` that are not in the sample"),
  }),
  async run({ name, after, wait_ms }, { supervisor, redactor, signal }) {
    const { samples, cursor, skipped } = await supervisor.tap(name).read(after, wait_ms, signal);
    const messages = samples.map(({ sequence, id, receivedAt, bytes, metadata, size }) => ({
      sequence,
      id,
      received_at_ms: receivedAt,
      ...toMessageView(bytes, metadata, redactor, size),
    }));
    return { messages, cursor, skipped };
  },
});
