import { shownPath } from "@mqb/config";
import type { Message } from "@mqb/core/plugin";
import * as z from "zod";
import { hostErrors } from "../../errors.ts";
import { type Operation, verbatim } from "../../operation.ts";
import { messageInput, toMessage } from "../messages.ts";
import { Listing, listingSchema, MAX_PAGE_BYTES } from "./listing.ts";
import { Replay } from "./replay.ts";
import { hostScope, type LetterScope } from "./scope.ts";
import { selectionSchema, selector } from "./selection.ts";

const MASK = "***";
const missingSchema = z.array(z.string()).describe("Requested ids that are unknown, or were replayed or discarded");

/** An operation that also runs without a host, on the route of an application. */
export interface LetterOperation<Input extends z.ZodObject, Output extends z.ZodType> extends Operation<Input, Output> {
  runIn(input: z.output<Input>, scope: LetterScope): Promise<z.input<Output>>;
}

function defineLetterOperation<Input extends z.ZodObject, Output extends z.ZodType>(
  operation: Omit<LetterOperation<Input, Output>, "run">,
): LetterOperation<Input, Output> {
  return { ...operation, run: (input, context) => operation.runIn(input, hostScope(context)) };
}

export const dlqList = defineLetterOperation({
  name: "dlq_list",
  description: "List, search and group the pending dead letters of a route, without consuming them",
  mutates: false,
  input: selectionSchema.extend({
    limit: z.int().min(0).max(10_000).default(100).describe("The maximum number of letters"),
    after: z.string().optional().describe("The `next` of the previous page"),
  }),
  output: listingSchema,
  runIn: ({ limit, after, ...input }, scope) =>
    scope.withQueues(input.route, async (queues) => {
      const { isSelected, needsIds } = selector(input, scope.redactor);
      const listing = new Listing({ limit, after, maxBytes: input.ids && MAX_PAGE_BYTES }, scope.redactor);
      for (const queue of queues)
        for await (const letters of queue.pending((time) => needsIds || listing.mayShow(time)))
          for (const letter of letters.filter(isSelected)) listing.add(letter);
      return listing.result();
    }),
});

export const dlqPeek = defineLetterOperation({
  ...dlqList,
  name: "dlq_peek",
  description:
    "Like dlq_list, for dead letters in a RabbitMQ or SQS queue. They stay in it, but are hidden meanwhile and count as received.",
  mutates: true,
});

export const dlqReplay = defineLetterOperation({
  name: "dlq_replay",
  description:
    "Send dead letters through the steps that they have not passed, and then to the target. Those that fail again, cannot be replayed or could overwrite a newer record remain.",
  mutates: true,
  input: selectionSchema
    .extend({
      to: z
        .string()
        .optional()
        .describe(
          "The config path of a dlq, or `dead_letter`. Its output receives the letters, whichever rejected them.",
        ),
      payload: z.string().optional().describe("Sent instead of the payload of the one letter in `ids`"),
      encoding: messageInput.shape.encoding,
      force: z
        .boolean()
        .default(false)
        .describe("Also send the letters that could overwrite a newer record with their key"),
    })
    .refine(({ payload, ids }) => payload === undefined || ids?.length === 1, "a payload requires exactly one id"),
  output: z.object({
    replayed: z.number(),
    filtered: z.number().describe("Those of `replayed` that a step has discarded"),
    failed: z.number(),
    held: z.number().describe("Those of `failed` that could overwrite a newer record, and so need `force`"),
    errors: z.array(z.object({ id: verbatim(z.string()), error: z.string() })).describe("The first 100 failures"),
    missing: missingSchema,
  }),
  runIn: ({ to, payload, encoding, force, ...input }, scope) =>
    scope.withQueues(input.route, async (queues, { plan, bridge, route, expansion }) => {
      const { isSelected, unseen } = selector(input, scope.redactor);
      const captures = queues.flatMap((queue) => queue.captures);
      const paths = captures.map(({ path }) => shownPath(path, expansion));
      const capture = captures.find((_, index) => paths[index] === to);
      if (to !== undefined && !capture) {
        const reason = `it has no dlq at ${to}, only at ${paths.join(", ")}`;
        throw hostErrors.CANNOT_REPLAY({ route: input.route, reason });
      }
      const edit = payload === undefined ? undefined : editor(toMessage({ payload, encoding, metadata: {} }), scope);
      const replay = new Replay({ plan, bridge, route, expansion, capture, edit, force }, scope.signal);
      for (const queue of queues) await replay.run(queue, isSelected);
      return { ...replay.result, missing: [...unseen] };
    }),
});

export const dlqDiscard = defineLetterOperation({
  name: "dlq_discard",
  description: "Permanently remove dead letters from the pending ones, without sending them",
  mutates: true,
  input: selectionSchema
    .extend({ all: z.boolean().default(false).describe("Required without `ids`: discard every letter that matches") })
    .refine(({ all, ids }) => all || ids !== undefined, "pass ids, or all: true for every letter that matches"),
  output: z.object({ discarded: z.number(), missing: missingSchema }),
  runIn: (input, scope) =>
    scope.withQueues(input.route, async (queues) => {
      const { isSelected, unseen } = selector(input, scope.redactor);
      let discarded = 0;
      for (const queue of queues)
        await queue.settle(isSelected, async (letters, remove) => {
          await remove(letters);
          discarded += letters.length;
        });
      return { discarded, missing: [...unseen] };
    }),
});

/** The caller has seen a payload with its secrets masked, and must not send the mask in their place. */
function editor(edited: Message, { redactor }: LetterScope): (original: Message) => Message {
  return (original) => {
    const text = Buffer.from(original.payload).toString();
    if (Buffer.from(edited.payload).includes(MASK) && redactor.text(text) !== text)
      throw hostErrors.INVALID_INPUT({ message: `payload: replace each ${MASK}, which stands for a secret` });
    return original.with({ payload: edited.payload });
  };
}
