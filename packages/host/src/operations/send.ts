import { describeError, orAborted } from "@mqb/core/plugin";
import * as z from "zod";
import { hostErrors } from "../errors.ts";
import { defineOperation } from "../operation.ts";
import { messageInput, messageSchema, toData, toMessage } from "./message.ts";

export const routeSend = defineOperation({
  name: "route_send",
  description: "Send a message through a running route as if its source had delivered it",
  mutates: true,
  input: messageInput.extend({ name: z.string().describe("The route's name") }),
  output: z.object({
    id: z.string(),
    acknowledged: z.boolean().describe("The route delivered, filtered, dead-lettered or dropped the message"),
    error: z.string().optional().describe("Why it was not acknowledged. It is not sent again."),
    reply: messageSchema.optional(),
  }),
  async run({ name, ...data }, { supervisor, redactor, signal }) {
    const { route } = supervisor.get(name);
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    const message = toMessage(data);
    const { id } = message;
    const result = await orAborted(route.inject(message), signal);
    if (result.type === "nack") return { id, acknowledged: false, error: describeError(result.error ?? "nacked") };
    return { id, acknowledged: true, ...(result.type === "reply" && { reply: toData(result.message, redactor) }) };
  },
});
