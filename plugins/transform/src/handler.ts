import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type BatchCommandResult, batchCommand, type CommandResult, command, parseJson } from "@mqb/handlers";
import {
  batchOf,
  defineMiddleware,
  failed,
  isTemplate,
  kindOf,
  Message,
  type MessageBatch,
  type MiddlewareContext,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  outputStage,
  type Rejection,
  sessionKey,
  type Stage,
  Template,
} from "@mqb/sdk";
import {
  type BatchHandler,
  type Handler,
  HandlerCaller,
  handlerEffects,
  HandlerQueue,
  isExhausted,
} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors, invalidConfig } from "./errors.ts";

const file = z
  .string()
  .min(1)
  .meta({
    description: "A TypeScript or JavaScript module, relative to the working directory.",
    examples: ["./enrich.ts"],
  });

const options = z.strictObject({
  file,
  export: z.string().min(1).nullish().meta({ description: "The name of the exported function.", default: "default" }),
  pure: z.boolean().nullish().meta({
    description: "The module changes nothing outside the process, so a dry run may call it.",
    default: false,
  }),
  deterministic: z.boolean().nullish().meta({
    description:
      "Declares that the result depends only on the message's payload and metadata, so that an output keyed by the result can be `effectively_once`.",
    default: false,
  }),
  batch: z.boolean().nullish().meta({
    description:
      "Calls the function once per batch, with an array of messages. It returns nothing, or an array with one result or `Error` per message. If it throws, the batch is halved until the failing messages are alone.",
    default: false,
  }),
  concurrency: z.int().min(1).nullish().meta({
    description:
      "The maximum number of calls at a time, over all batches. Results keep the order of the input. By default, the messages of a batch are handled sequentially.",
  }),
  key: z
    .string()
    .refine(isTemplate, "expected a template, such as ${payload:customer_id}")
    .nullish()
    .meta({
      description:
        "A template. Messages with equal keys are handled one at a time and in order, even if one fails. Messages without a key share one.",
      examples: ["${payload:customer_id}"],
      "x-mqb-template": "required",
    }),
  max_attempts: z.int().min(1).nullish().meta({
    description:
      "Calls per message, with a backoff from 100 ms, while the later messages of its key wait. `retry` does not repeat them. Default: 3 with `key`; otherwise the handler leaves retries to `retry`.",
  }),
});

const handlerSchema = z
  .union([file, options], { error: "expected the path of a module, or an object with file" })
  .transform((value): z.output<typeof options> => (typeof value === "string" ? { file: value } : value));

/** The `handler` options as a user writes them. */
export type HandlerConfig = z.input<typeof handlerSchema>;
type Settings = z.output<typeof handlerSchema>;
type Context = MiddlewareContext<OutputCapabilities>;

const HANDLER = sessionKey<Handler | BatchHandler>("handler");
const QUEUE = sessionKey<HandlerQueue>("handler queue");
const BACKOFF_MS = 100;

export const handler = defineMiddleware<Settings>({
  description:
    "Calls a function of a TypeScript or JavaScript module for each message or batch, and sends what it returns",
  schema: handlerSchema,
  loadsCode: true,
  readOnly: ({ pure }) => pure === true || "its code could have any effect; if it has none, set pure: true",
  effects: ({ deterministic }) => handlerEffects(deterministic ?? false),
  // One batch at a time, so that an outer `retry` or `dlq` has settled a failure before the next batch starts.
  outputCapabilities: (inner, { key }) => (key ? { ...inner, ordered: true, rewindsOnNack: true } : inner),
  output: outputStage(open),
});

async function open(settings: Settings, context: Context): Promise<Stage> {
  const caller = await createCaller(settings, context);
  return {
    async process(batch, { signal }) {
      const results = await caller.run(batch, signal);
      const rejected: Rejection[] = [];
      // Unlike a rejection under `on_error: fail`, these do not hold back later messages, which would interrupt `retry`.
      const retryable = new Map<number, Outcome>();
      for (const [index, outcome] of [...results.failures].sort(([a], [b]) => a - b)) {
        if (outcome.type === "failed" && kindOf(outcome.error, "retryable") !== "retryable")
          rejected.push({ index, error: outcome.error });
        else retryable.set(index, outcome);
      }
      return {
        batch: batchOf(results.messages),
        origins: Uint32Array.from(results.origins),
        rejected,
        onSent: (outcomes) =>
          outcomes && results.keepOrder(outcomes.map((outcome, index) => retryable.get(index) ?? outcome)),
      };
    },
  };
}

async function createCaller(settings: Settings, context: Context): Promise<HandlerCaller> {
  const { route, clock, session } = context;
  const { file, key, concurrency } = settings;
  const maxAttempts = settings.max_attempts ?? (key ? 3 : undefined);
  const template = key ? new Template(key, { clock, env: process.env, counter: { next: 0 } }) : undefined;
  const fail = (batch: MessageBatch, index: number, cause: unknown, signal: AbortSignal): Outcome => {
    // An unclassified error is named after the module; one with a kind keeps it.
    if (kindOf(cause, "retryable") !== "retryable") return failed(cause);
    const exhausted = maxAttempts !== undefined && !signal.aborted;
    return failed(errors.HANDLER_FAILED({ file, id: batch.id(index) }, { cause, ...(exhausted && { exhausted }) }));
  };
  // A `dlq` that precedes the handler in the list does not cover it.
  const hasDlq = !context.failsToRoute && !context.endpoint.middlewares.some(({ name }) => name === "dlq");
  const isDeadLettered = (error: unknown): boolean =>
    hasDlq && (kindOf(error, "retryable") === "permanent" || isExhausted(error));
  return new HandlerCaller({
    handler: await load(settings, context),
    route,
    clock,
    originKeys: context.routeInput?.originKeys,
    maxAttempts: maxAttempts ?? 1,
    backoffMs: BACKOFF_MS,
    queue: concurrency || key ? session.ensure(QUEUE, () => new HandlerQueue(concurrency ?? 1)) : undefined,
    keyOf: template && ((batch, index) => template.resolve(batch, index)),
    messageAt: (batch, index) => new ExactMessage(batch.payload(index), batch.metadata(index), batch.id(index)),
    onFailure: fail,
    isRedelivered: (error) => !isDeadLettered(error) && context.accounting.policy.isRedelivered(error),
  });
}

/** A module may be unable to import mqb's packages, so the obvious `message.json()` must not round 64-bit ids. */
class ExactMessage extends Message {
  override json(): unknown {
    return parseJson(this);
  }
}

/** Imports the module once per run of the route, so that its state survives a reconnect. */
async function load({ file: name, export: key, batch }: Settings, { baseDir, session }: OpenContext) {
  const loaded = session.get(HANDLER);
  if (loaded) return loaded;
  const exports = await importFile(resolve(baseDir, name)).catch((cause: unknown) => {
    throw invalidConfig("handler", `cannot import the handler ${name}`, {
      cause,
      hint: "a relative path starts at the working directory",
    });
  });
  const exported = exports[key ?? "default"];
  if (typeof exported !== "function")
    throw invalidConfig("handler", `the export "${key ?? "default"}" of ${name} is not a function`, {
      hint: "write export default function (message) { … }, or select another export with export",
    });
  const handle = batch
    ? batchCommand(exported as (messages: readonly Message[]) => BatchCommandResult)
    : command(exported as (message: Message) => CommandResult);
  session.set(HANDLER, handle);
  return handle;
}

async function importFile(path: string): Promise<Record<string, unknown>> {
  const { href } = pathToFileURL(path);
  const { mtimeMs } = await stat(path);
  // The query makes a restarted route see a modified file.
  if (!/\.[cm]?ts$/i.test(path)) return (await import(`${href}?modified=${mtimeMs}`)) as Record<string, unknown>;
  const { createJiti } = await import("jiti");
  return await createJiti(href, { moduleCache: false, fsCache: false }).import(path);
}
