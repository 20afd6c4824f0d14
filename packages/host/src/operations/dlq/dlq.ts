import type { Redactor } from "@mqb/config";
import { createBridge } from "@mqb/core";
import { DEAD_LETTER, silentLogger } from "@mqb/core/plugin";
import * as z from "zod";
import { errorsOf, invalidConfiguration, loadRunnable, selectRoutes } from "../../configuration/load.ts";
import { hostErrors } from "../../errors.ts";
import { defineOperation, type OperationContext } from "../../operation.ts";
import { messageViewSchema, toMessageView } from "../messages.ts";
import { type DeadLetterQueue, type Letter, queuesOf } from "./queue.ts";
import { Replay, type ReplayTarget } from "./replay.ts";

/** Bounds the payloads of a listing, and the payload of a letter that is requested by its id. */
const MAX_LIST_BYTES = 16 * 1024 * 1024;
const MAX_REASONS = 1000;
const FAILURE_KEYS: readonly string[] = Object.values(DEAD_LETTER).filter((key) => key !== DEAD_LETTER.redacted);

const selection = z.strictObject({
  route: z.string().describe("The route's name"),
  ids: z.array(z.string()).optional().describe("Only the letters with these ids"),
  reason: z.string().optional().describe("Only the letters with this reason"),
});

const letterSchema = messageViewSchema.extend({
  id: z.string().describe("Identifies this failure of the message"),
  message_id: z.string(),
  reason: z.string().describe("The error code, or the error text if there is no code"),
  error: z.string(),
  attempts: z.number().optional(),
  position: z.string().optional().describe("The position in the route's source"),
  failed_at: z.string().optional().describe("An ISO 8601 time"),
});

export const dlqList = defineOperation({
  name: "dlq_list",
  description: "List the dead letters of a route that have not been replayed, without consuming them",
  mutates: false,
  input: selection.extend({ limit: z.int().min(0).max(10_000).default(100).describe("The maximum number of letters") }),
  output: z.object({
    letters: z.array(letterSchema),
    reasons: z.array(z.object({ reason: z.string(), count: z.number() })).describe("Includes letters beyond the limit"),
    truncated: z.boolean(),
  }),
  async run({ limit, ...input }, context) {
    const { queues } = await resolveRoute(input.route, context);
    const { isSelected } = selector(input, context);
    const letters: z.input<typeof letterSchema>[] = [];
    const counts = new Map<string, number>();
    let bytes = 0;
    let truncated = false;
    for (const queue of queues) {
      for await (const pending of queue.pending(context.signal)) {
        for (const letter of pending.filter(isSelected)) {
          const reason = counts.has(letter.reason) || counts.size < MAX_REASONS ? letter.reason : "other";
          counts.set(reason, (counts.get(reason) ?? 0) + 1);
          truncated ||= letters.length >= limit || bytes > MAX_LIST_BYTES;
          if (truncated) continue;
          const view = describeLetter(letter, context.redactor, input.ids ? MAX_LIST_BYTES : undefined);
          letters.push(view);
          bytes += view.payload.length;
        }
      }
    }
    const reasons = [...counts].map(([reason, count]) => ({ reason, count })).sort((a, b) => b.count - a.count);
    return { letters, reasons, truncated };
  },
});

export const dlqReplay = defineOperation({
  name: "dlq_replay",
  description: "Send dead letters to the output that rejected them. Letters that fail again remain.",
  mutates: true,
  input: selection.extend({
    to: z
      .string()
      .optional()
      .describe("The config path of a dlq. Its output receives the letters, whichever rejected them."),
  }),
  output: z.object({
    replayed: z.number(),
    failed: z.number(),
    errors: z.array(z.object({ id: z.string(), error: z.string() })).describe("The first 100 failures"),
    missing: z.array(z.string()).describe("Requested ids that are unknown or were already replayed"),
  }),
  async run(input, context) {
    const { queues, target } = await resolveRoute(input.route, context);
    const { isSelected, unseen } = selector(input, context);
    const captures = queues.flatMap((queue) => queue.captures);
    const capture = captures.find(({ path }) => path === input.to);
    if (input.to !== undefined && !capture) {
      const reason = `it has no dlq at ${input.to}, only at ${captures.map(({ path }) => path).join(", ")}`;
      throw hostErrors.CANNOT_REPLAY({ route: input.route, reason });
    }
    const replay = new Replay({ ...target, capture }, context.signal);
    for (const queue of queues) await replay.run(queue, isSelected);
    return { ...replay.result, missing: [...unseen] };
  },
});

/** Uses the supervised route if this process runs the configuration. */
async function resolveRoute(
  name: string,
  context: OperationContext,
): Promise<{ readonly queues: readonly DeadLetterQueue[]; readonly target: ReplayTarget }> {
  const { supervisor, bridgeOptions, cwd: baseDir } = context;
  if (supervisor.bridge) {
    const { route, registry } = supervisor.get(name);
    const bridge = bridgeOptions.readOnly
      ? createBridge({ ...bridgeOptions, registry, log: silentLogger })
      : supervisor.bridge;
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    return { queues: queuesOf(route.plan, bridge), target: { name, bridge, baseDir, route } };
  }
  const loaded = await loadRunnable(context);
  const selected = selectRoutes(loaded, [name])[0]!;
  if (!selected.plan) throw invalidConfiguration(loaded.name, errorsOf(selected));
  const { registry, endpoints } = loaded;
  const bridge = createBridge({ ...bridgeOptions, registry, endpoints, log: context.createLogger({}) });
  return { queues: queuesOf(selected.plan, bridge), target: { name, bridge, baseDir } };
}

function selector({ ids, reason }: z.output<typeof selection>, { redactor }: OperationContext) {
  const requested = ids && new Set(ids);
  const unseen = new Set(ids);
  const isSelected = (letter: Letter): boolean => {
    unseen.delete(letter.id);
    if (requested && !requested.has(letter.id)) return false;
    // The caller has only seen the redacted reason.
    return reason === undefined || reason === letter.reason || reason === redactor.text(letter.reason);
  };
  return { isSelected, unseen };
}

function describeLetter(
  { id, reason, message }: Letter,
  redactor: Redactor,
  maxBytes?: number,
): z.input<typeof letterSchema> {
  const { payload, metadata } = message;
  const original = new Map([...metadata].filter(([key]) => !FAILURE_KEYS.includes(key)));
  const attempts = Number(metadata.get(DEAD_LETTER.attempts));
  const time = new Date(Number(metadata.get(DEAD_LETTER.time)));
  return {
    ...toMessageView(payload, original, redactor, payload.length, maxBytes),
    id,
    message_id: message.id,
    reason,
    error: metadata.get(DEAD_LETTER.error) ?? "",
    attempts: Number.isSafeInteger(attempts) ? attempts : undefined,
    position: metadata.get(DEAD_LETTER.position),
    failed_at: Number.isNaN(time.getTime()) ? undefined : time.toISOString(),
  };
}
