import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type BatchCommandResult, batchCommand, type CommandResult, command, parseJson } from "@mqb/bridge";
import {
  batchOf,
  defineMiddleware,
  errors as commonErrors,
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
  type SlowStep,
  type Stage,
  type StageCall,
  type StageResult,
  Template,
} from "@mqb/sdk";
import {
  type BatchHandler,
  type Handler,
  HandlerCaller,
  handlerEffects,
  HandlerQueue,
  classify,
  isExhausted,
  isNotAttempted,
  redeliveryKey,
} from "@mqb/sdk/unstable";
import * as z from "zod";
import { Attempts } from "./attempts.ts";
import { errors, invalidConfig } from "./errors.ts";
import { inKeyOrder, type MessageKeys } from "./key-order.ts";

const MAX_TIMER_MS = 2 ** 31 - 1;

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
      "The maximum number of calls at a time, over all batches. Results keep the order of the input, but a reply leaves when its call ends. By default, the messages of a batch are handled sequentially.",
  }),
  timeout_ms: z.int().min(1).max(MAX_TIMER_MS).nullish().meta({
    description:
      "The deadline of each call. It then aborts `context.signal`, and the message fails with a retryable error. A late result is discarded. By default, a call has no deadline.",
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
});

const handlerSchema = z
  .union([file, options], { error: "expected the path of a module, or an object with file" })
  .transform((value): z.output<typeof options> => (typeof value === "string" ? { file: value } : value));

/** The `handler` options as a user writes them. */
export type HandlerConfig = z.input<typeof handlerSchema>;
type Settings = z.output<typeof handlerSchema>;
type Results = readonly Message[];
type Context = MiddlewareContext<OutputCapabilities>;

const HANDLER = sessionKey<Handler | BatchHandler>("handler");
const QUEUE = sessionKey<HandlerQueue>("handler queue");
const INTERRUPTED = sessionKey<Map<string, Results>>("interrupted results");
const ATTEMPTS = sessionKey<Attempts>("handler attempts");

export const handler = defineMiddleware<Settings>({
  description:
    "Calls a function of a TypeScript or JavaScript module for each message or batch, and sends what it returns",
  schema: handlerSchema,
  loadsCode: true,
  readOnly: ({ pure }) => pure === true || "its code could have any effect; if it has none, set pure: true",
  effects: ({ deterministic, batch }) => ({ ...handlerEffects(deterministic ?? false), keepsBatches: batch ?? false }),
  // One batch at a time, so that an outer `retry` or `dlq` has settled a failure before the next batch starts.
  outputCapabilities: (inner, { key }) =>
    key ? { ...inner, ordered: true, keepsOrder: "has a handler with a key" } : inner,
  output(inner, settings, context) {
    const step = context.slowStep(settings.concurrency ?? 1);
    const resultKeys: MessageKeys = new WeakMap();
    const mayReorder = settings.key && step.hasSlowSink && !context.below.ordered;
    const below = mayReorder ? inKeyOrder(inner, resultKeys, context) : inner;

    const open = async () =>
      new HandlerStage(await createCaller(settings, context), settings, context, { step, resultKeys });
    return outputStage<Settings>(open)(below, settings, context);
  },
});

async function createCaller(settings: Settings, context: Context): Promise<HandlerCaller> {
  const { key, concurrency } = settings;
  return new HandlerCaller({
    handler: await load(settings, context),
    timeoutMs: settings.timeout_ms ?? undefined,
    route: context.route,
    path: context.path,
    positions: context.positions,
    replyOnly: context.below.replyOnly,
    clock: context.clock,
    log: context.log,
    originKeys: context.routeInput?.originKeys,
    queue: concurrency || key ? context.session.ensure(QUEUE, () => new HandlerQueue(concurrency ?? 1)) : undefined,
  });
}

/** By index. A message that is in neither map was skipped. */
interface Handled {
  readonly results: Map<number, Results>;
  readonly failures: Map<number, unknown>;
}

/**
 * Calls the handler once per send, and leaves retries to the route or to `retry`. A result that would overtake a failed call stays in
 * `withheld` until its message is sent again. One whose write ends the connection is passed to the next connection, by its
 * redelivery key: it is `interrupted` in this one, and `inherited` in that one.
 */
class HandlerStage implements Stage {
  private readonly caller: HandlerCaller;
  private readonly file: string;
  private readonly context: Context;
  private readonly key: Template | undefined;
  private readonly step: SlowStep;
  private readonly resultKeys: MessageKeys;
  private readonly withheld = new WeakMap<Message, Results>();
  private readonly interrupted = new Map<string, Results>();
  private readonly inherited: Map<string, Results>;
  private readonly attempts: Attempts;

  constructor(
    caller: HandlerCaller,
    { file, key }: Settings,
    context: Context,
    { step, resultKeys }: { step: SlowStep; resultKeys: MessageKeys },
  ) {
    this.caller = caller;
    this.file = file;
    this.context = context;
    this.key = key ? new Template(key, { clock: context.clock, env: process.env, counter: { next: 0 } }) : undefined;
    this.step = step;
    this.resultKeys = resultKeys;
    this.inherited = context.session.get(INTERRUPTED) ?? new Map();
    context.session.set(INTERRUPTED, this.interrupted);
    this.attempts = context.session.ensure(ATTEMPTS, () => new Attempts(context.clock));
  }

  close(): void {
    if (!this.context.willReconnect()) this.caller.cancelTimeouts();
  }

  async process(batch: MessageBatch, { signal }: StageCall): Promise<StageResult> {
    const { results, failures } = await this.call(batch, signal);
    const messages: Message[] = [];
    const origins: number[] = [];
    const rejected: Rejection[] = [];
    const unfinished = new Map<number, Outcome>();
    let skipped: Outcome | undefined;

    for (let index = 0; index < batch.length; index++) {
      const result = results.get(index);
      const error = failures.get(index);
      const wouldOvertake = this.context.keepsOrder && unfinished.size > 0;

      if (failures.has(index) && isInvalid(error)) rejected.push({ index, error });
      else if (failures.has(index)) unfinished.set(index, failed(error));
      else if (result === undefined || wouldOvertake) {
        skipped ??= failed(commonErrors.NOT_ATTEMPTED({ target: this.context.path }));
        unfinished.set(index, skipped);
        if (result !== undefined) this.withheld.set(batch.at(index), result);
      } else {
        for (const message of this.withKey(result, batch, index)) {
          messages.push(message);
          origins.push(index);
        }
      }
    }

    const onSent: StageResult["onSent"] = (sent) => {
      for (const [index, result] of this.context.retries ? results : []) {
        if (result.length > 0 && endsConnection(sent?.[index]))
          this.interrupted.set(redeliveryKey(batch.at(index)), result);
      }
      return sent?.map((outcome, index) => unfinished.get(index) ?? outcome);
    };
    return { batch: batchOf(messages), origins: Uint32Array.from(origins), rejected, onSent };
  }

  /** Records the key of a message for each of its results. */
  private withKey(results: Results, batch: MessageBatch, index: number): Results {
    if (!this.key) return results;

    const key = this.key.resolve(batch, index);
    for (const result of results) this.resultKeys.set(result, key);
    return results;
  }

  /** Removes and returns the result of an earlier call for this message. */
  private takeResult(message: Message): Results | undefined {
    const withheld = this.withheld.get(message);
    if (this.withheld.delete(message) || this.inherited.size === 0) return withheld;

    const key = redeliveryKey(message);
    const inherited = this.inherited.get(key);
    this.inherited.delete(key);
    // The source has rewound further. The effects of the newer messages must follow those of this one.
    if (!inherited && this.context.keepsOrder) this.inherited.clear();
    return inherited;
  }

  private async call(batch: MessageBatch, signal: AbortSignal): Promise<Handled> {
    const { key, context } = this;
    const handled: Handled = { results: new Map(), failures: new Map() };
    const indices = Array.from({ length: batch.length }, (_, index) => index);
    for (const index of indices) {
      const earlier = this.takeResult(batch.at(index));
      if (earlier !== undefined) handled.results.set(index, earlier);
    }

    const slice = this.step.begin();
    let started = 0;
    let lastStarted = -1;
    let haltAt = Number.POSITIVE_INFINITY;
    await this.caller.run({
      indices: indices.filter((index) => !handled.results.has(index)),
      keys: key && indices.map((index) => key.resolve(batch, index)),
      messageAt: (index) => new ExactMessage(batch.payload(index), batch.metadata(index), batch.id(index)),
      attemptOf: (index) => this.attempts.next(batch, index),
      signal,
      wrappers: context.handlerWrappers,
      start(index) {
        // At a stop, the results after a skipped message could not be sent.
        const closesGap = index < lastStarted && slice.stopping?.aborted;
        if (signal.aborted || index > haltAt || (slice.isOver(started) && !closesGap)) return false;
        started += 1;
        lastStarted = Math.max(lastStarted, index);
        return true;
      },
      onResult: (index, results) => {
        this.attempts.succeeded(batch, index);
        handled.results.set(index, results);
      },
      onError: (index, cause) => {
        // An unclassified error is named after the module; one with a kind keeps it. But a responder must not reconnect, and
        // drop its other callers, because the module has lost a connection of its own.
        const kind = kindOf(cause, "retryable");
        const isUnclassified = kind === "retryable" || (kind === "connection" && context.accounting.requests?.responds);
        const error = isUnclassified
          ? errors.HANDLER_FAILED({ file: this.file, id: batch.id(index) }, { cause })
          : cause;
        handled.failures.set(index, error);
        if (!isInvalid(error)) this.attempts.failed(batch, index);

        const halts = isInvalid(error) ? context.stopsAtFailure : context.keepsOrder;
        if (halts || kindOf(error, "retryable") === "config") haltAt = Math.min(haltAt, index);
        return !isInvalid(error);
      },
    });
    slice.end();

    // A `timeout` has ended the calls. That is a failure, which `retry` must see.
    for (const index of signal.aborted ? indices : []) {
      if (!handled.results.has(index) && !handled.failures.has(index)) handled.failures.set(index, signal.reason);
    }
    return handled;
  }
}

function endsConnection(outcome: Outcome | undefined): boolean {
  if (outcome?.type !== "failed" || isNotAttempted(outcome.error) || isExhausted(outcome.error)) return false;
  return kindOf(outcome.error, "retryable") === "connection";
}

function isInvalid(error: unknown): boolean {
  return classify(error) === "invalid";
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
  let exported = exports[key ?? "default"];
  if (isBatchHandler(exported)) {
    if (!batch) throw invalidConfig("handler", `${name} exports a batch handler`, { hint: "set batch: true" });
    exported = exported.batch.bind(exported);
  }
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

function isBatchHandler(value: unknown): value is BatchHandler {
  return typeof value === "object" && value !== null && "batch" in value && typeof value.batch === "function";
}

async function importFile(path: string): Promise<Record<string, unknown>> {
  const { href } = pathToFileURL(path);
  const { mtimeMs } = await stat(path);
  // The query makes a restarted route see a modified file.
  if (!/\.[cm]?ts$/i.test(path)) return (await import(`${href}?modified=${mtimeMs}`)) as Record<string, unknown>;
  const { createJiti } = await import("jiti");
  return await createJiti(href, { moduleCache: false, fsCache: false }).import(path);
}
