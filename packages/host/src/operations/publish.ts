import { batchOf, describeError, idFromText, Message, orAborted } from "@mqb/core/plugin";
import * as z from "zod";
import { errorsOf, invalidConfiguration, loadRunnable } from "../configuration/load.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation } from "../operation.ts";
import { exact, messageViewSchema, objectInput, toMessageView } from "./messages.ts";

const messageInput = z.strictObject({
  payload: exact(z.unknown())
    .refine((payload) => payload !== undefined, "required")
    .describe("A string is sent unchanged, and any other value as JSON"),
  metadata: z.record(z.string(), z.string()).optional(),
  message_id: z.guid().optional().describe("Default: a new UUID"),
});

export const publish = defineOperation({
  name: "publish",
  description: "Send messages to an endpoint",
  mutates: true,
  privileged: true,
  input: z.strictObject({
    publisher: objectInput.describe(
      '{"uri": URI, …options}, or an output such as {"nats": {"url": "…", "subject": "…"}}',
    ),
    message: messageInput.optional(),
    messages: z.array(messageInput).default([]),
    name: z.string().default("publish").describe("The default for the endpoint's topic or queue"),
  }),
  output: z.object({
    status: z.enum(["Ack", "Partial"]),
    sent: z.number(),
    failed: z.number(),
    errors: z.array(z.object({ index: z.number(), error: z.string() })),
    replies: z.array(messageViewSchema),
  }),
  async run({ publisher, message, messages, name }, context) {
    const all = (message ? [message, ...messages] : messages).map(toMessage);
    if (all.length === 0) throw hostErrors.INVALID_INPUT({ message: "message or messages is required" });
    // The input is never opened. A route is the unit that is validated and whose secrets are learned.
    const unused = { memory: { topic: `${name}.unused` } };
    const route = "uri" in publisher ? { from: unused, to: publisher } : { input: unused, output: publisher };
    const document = JSON.stringify({ routes: { [name]: route } });
    const loaded = await loadRunnable(context, { document, targetsOnly: true });
    const plan = loaded.routes[0]?.plan;
    if (!plan || errorsOf(loaded).length > 0) throw invalidConfiguration(loaded.name, errorsOf(loaded));

    const expansion = loaded.routes[0]?.expansion;
    const skipped = plan.input.middlewares.findLast(({ path }) => expansion?.writtenPath(path)[0] === "to");
    if (skipped)
      throw hostErrors.INVALID_INPUT({
        message: `the step "${skipped.name}" needs a source here: use a copy or a route`,
      });

    const outcomes = await context.supervisor.withPublisher(plan, loaded.registry, async (output) => {
      const result = await orAborted(output.send(batchOf(all), context.signal), context.signal);
      await output.flush?.();
      return result ?? [];
    });
    const errors = outcomes.flatMap((outcome, index) => {
      if (outcome.type === "accepted" || outcome.type === "replied") return [];
      return { index, error: outcome.type === "failed" ? describeError(outcome.error) : outcome.type };
    });
    const replies = outcomes.flatMap((outcome) =>
      outcome.type === "replied"
        ? toMessageView(outcome.message.payload, outcome.message.metadata, context.redactor)
        : [],
    );
    const status = errors.length > 0 ? ("Partial" as const) : ("Ack" as const);
    return { status, sent: all.length - errors.length, failed: errors.length, errors, replies };
  },
});

function toMessage({ payload, metadata, message_id: id }: z.output<typeof messageInput>): Message {
  const text = typeof payload === "string" ? payload : JSON.stringify(payload);
  return new Message(text, metadata, id === undefined ? undefined : idFromText(id));
}
