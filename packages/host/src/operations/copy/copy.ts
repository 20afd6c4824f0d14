import { coreErrors, createBridge, type Route, type RouteResult } from "@mqb/core";
import { codeOf, describeError, kindOf, type Logger, MqbError, onAbort, orAborted, sleep } from "@mqb/core/plugin";
import * as z from "zod";
import { errorChain, hostErrors } from "../../errors.ts";
import { defineOperation, type OperationContext } from "../../operation.ts";
import { countsOf, countsSchema, describeCounts } from "./counts.ts";
import { overwriting } from "./files.ts";
import { type CopyInput, copyInput } from "./input.ts";
import { COPY_ROUTE, type PreparedCopy, prepareCopy } from "./prepare.ts";
import { checkpointOf } from "./resume.ts";
import { countingRows } from "./totals.ts";

const WAIT_POLL_MS = 250;
const DROP_POLL_MS = 100;
const STEP_ORDER =
  "The steps run from left to right; --filter runs before edit and transform, and --fields after them.";
const PROGRESS_INTERVAL_MS = 2000;
/** The time that ClickHouse Cloud recommends for an idle service. */
const WAKE_TIMEOUT_MS = 120_000;

export const copy = defineOperation({
  name: "copy",
  description: "Copy messages from one endpoint to another",
  mutates: true,
  privileged: true,
  input: copyInput,
  output: countsSchema.extend({
    outcome: z.enum(["completed", "stopped", "output_closed"]),
    elapsed_ms: z.number(),
    uses_stdout: z.boolean().describe("The target is standard output"),
  }),
  async run(input, context) {
    const prepared = await prepareCopy(input, context);
    const log = context.createLogger({ stdoutInUse: prepared.usesStdout });
    for (const notice of prepared.notices) {
      if (context.onNotice) context.onNotice(notice);
      else if (!notice.isHint) log.warn(notice.text);
    }
    log.info("copy route started", {
      ...prepared.redacted,
      filtered: input.filter !== undefined,
      resume: prepared.resume,
      drain: prepared.draining,
      ...(input.wait === undefined ? {} : { wait_secs: input.wait }),
    });
    for (const warning of prepared.warnings) log.warn(warning);

    const started = context.clock.monotonic();
    const totals = countingRows(prepared);
    const result = await runCopy({ ...prepared, registry: totals.registry }, input, log, context);
    const counts = countsOf(result.accounting, totals.rows());
    const summary = { ...counts, elapsed_ms: context.clock.monotonic() - started, uses_stdout: prepared.usesStdout };
    const rows = describeCounts(counts);
    if (prepared.usesStdout && isBrokenPipe(result.error)) {
      // The pipe accepts rows that its reader never reads.
      if (prepared.effect !== undefined && counts.delivered > 0)
        throw hostErrors.COPY_OUTPUT_CLOSED({ rows, effect: prepared.effect });
      return { ...summary, outcome: "output_closed" as const };
    }
    if (result.outcome === "failed") throw failureOf(result, rows, prepared, input);
    if (result.abandoned)
      throw hostErrors.ABANDONED({ reasons: [`abandoned ${result.abandoned} messages after ${rows}`] });
    const tolerated = result.drops.reduce((sum, drop) => sum + (drop.tolerated ? drop.count : 0), 0);
    if (counts.dropped > tolerated) {
      const causes = result.drops.filter((drop) => !drop.tolerated).map((drop) => drop.cause);
      throw hostErrors.COPY_DROPPED({ rows, causes, hint: result.hint });
    }
    return { ...summary, outcome: context.signal.aborted && isEmpty(result) ? ("stopped" as const) : result.outcome };
  },
});

function hasSeveralSteps({ source, target, filter, fields }: CopyInput): boolean {
  const middlewares = `${source}${target}`.split("|").length - 1;
  return middlewares > 0 && middlewares + Number(filter !== undefined) + Number(fields !== undefined) > 1;
}

/** Returns the error of a failed copy: the cause, what became of the rows, and the route's remedy. */
function failureOf(result: RouteResult, rows: string, { plan, needsAppend }: PreparedCopy, input: CopyInput): MqbError {
  const { error: cause, consequence, hint, accounting } = result;
  const code = codeOf(cause);
  const reason = describeError(cause);

  const notes = consequence === undefined ? [] : [consequence];
  if (code === "MQB_FIELD_UNKNOWN" && hasSeveralSteps(input)) notes.unshift(STEP_ORDER);
  if (needsAppend && !plan.load && accounting.delivered > 0 && plan.input.input.advances)
    notes.push("The source does not repeat the rows that were written, so run the next copy with --append.");

  if (code === coreErrors.MESSAGE_FAILED.code) {
    const details = { cause: reason, notes: [`It had copied ${rows}.`, ...notes], hint };
    return hostErrors.COPY_STOPPED(details, { cause });
  }

  // Any other failure keeps the code of its cause.
  const summary = plan.load ? `copy failed: ${reason}` : `copy failed after ${rows}: ${reason}`;
  const message = notes.length > 0 ? [`${summary}.`, ...notes].join("\n  ") : summary;
  const options = hint === undefined ? { cause } : { cause, hint };
  return new MqbError(code ?? hostErrors.COPY_STOPPED.code, kindOf(cause, "permanent"), message, options);
}

/** Runs the route, and again while the source is empty and `wait` has not elapsed. */
async function runCopy(
  prepared: PreparedCopy,
  { limit, wait = 0, allow_missing_fields, route_defaults, startup_timeout }: CopyInput,
  log: Logger,
  context: OperationContext,
): Promise<RouteResult> {
  const { clock, signal, onProgress } = context;
  // The failure of the route is thrown, so logging it as an error would report it twice.
  const error: Logger["error"] = (message, fields) => log[route.state === "failed" ? "info" : "error"](message, fields);
  const started = clock.monotonic();
  // A subscription would miss the messages that are published between two runs.
  const options = { ...context.bridgeOptions, ...(wait > 0 && { drainWaitsUntil: started + wait * 1000 }) };
  const bridge = createBridge({ ...options, registry: prepared.registry, log: { ...log, error } });
  const requireColumns = allow_missing_fields ? "none" : "all";
  const requireFields = !allow_missing_fields && !route_defaults && (await fieldRequirement(prepared, context));
  const createRoute = (): Route =>
    bridge.route(COPY_ROUTE, prepared.config, {
      syntax: { form: "copy", writtenPath: prepared.writtenPath },
      failIfStuck: true,
      wakeTimeoutMs: startup_timeout === undefined ? WAKE_TIMEOUT_MS : undefined,
      letterFile: false,
      requireFields,
      requireColumns,
      ...(limit !== undefined && { limit }),
    });
  const remaining = (): number => started + wait * 1000 - clock.monotonic();

  let route = createRoute();
  let cancelProgress = (): void => {};
  const scheduleProgress = (): void => {
    cancelProgress = clock.timer(PROGRESS_INTERVAL_MS, () => {
      onProgress?.({ ...progressOf(route), elapsedMs: clock.monotonic() - started });
      scheduleProgress();
    });
  };
  if (onProgress) scheduleProgress();
  const ended = new AbortController();
  // A listener reports the error to the sender, and one sender must not end it.
  if (!prepared.draining && !prepared.plan.input.input.listener && !route_defaults)
    void stopAtDrop(route, context, ended.signal);
  try {
    let result = await runToEnd(route, prepared.overwrites, context);
    while (isEmpty(result) && remaining() > 0 && (await sleep(clock, Math.min(WAIT_POLL_MS, remaining()), signal))) {
      route = createRoute();
      // A run that failed has restored the file that it was to overwrite.
      result = await runToEnd(route, result.outcome === "failed" ? prepared.overwrites : undefined, context);
    }
    return result;
  } finally {
    cancelProgress();
    ended.abort();
  }
}

/**
 * An increment may lack a sparse field, so only the first run of an incremental copy requires it. Where a broker keeps the
 * position, any run may be the first.
 */
async function fieldRequirement(
  { plan, registry, resume, effect, source }: PreparedCopy,
  context: OperationContext,
): Promise<boolean | "typos"> {
  const isIncremental = source !== undefined && !source.deletes && (resume !== "off" || effect !== undefined);
  const namesFields = [plan.input, plan.output].some((end) => end.middlewares.length + end.children.length > 0);
  if (!isIncremental || !namesFields) return true;
  try {
    const checkpoint = checkpointOf(plan, registry, context);
    if (!checkpoint) return "typos";
    const read = async () => {
      try {
        return await checkpoint.read();
      } finally {
        await checkpoint.close?.();
      }
    };
    return (await orAborted(read(), context.signal)) === undefined;
  } catch {
    // The route reports why the position cannot be read.
    return "typos";
  }
}

/** A copy that follows its source has no end at which it could report that it drops messages. */
async function stopAtDrop(route: Route, { clock }: OperationContext, ended: AbortSignal): Promise<void> {
  while (await sleep(clock, DROP_POLL_MS, ended))
    if (route.status().drops.some((drop) => !drop.tolerated)) return void (await route.stop());
}

async function runToEnd(
  route: Route,
  overwrites: string | undefined,
  { signal, clock, bridgeOptions }: OperationContext,
): Promise<RouteResult> {
  const removeListener = onAbort(signal, () => void route.stop());
  try {
    if (overwrites !== undefined) bridgeOptions.assertWritable?.(overwrites);
    await (overwrites === undefined ? route.start() : overwriting(overwrites, route, clock));
  } catch (error) {
    // A failure to start is part of the route's result.
    if (!route.hasEnded) throw error;
  }
  return await route.done.finally(removeListener);
}

function progressOf(route: Route): { readonly delivered: number; readonly fraction?: number } {
  const { accounting, input } = route.status();
  const { position = 0, total = 0 } = input?.progress ?? {};
  return { delivered: countsOf(accounting).delivered, ...(total > 0 && { fraction: Math.min(1, position / total) }) };
}

function isEmpty(result: RouteResult): boolean {
  const hasNoFiles = codeOf(result.error) === "MQB_DATASET_NO_FILES";
  return (result.outcome === "completed" || hasNoFiles) && result.accounting.received === 0;
}

function isBrokenPipe(error: unknown): boolean {
  return errorChain(error).some((link) => (link as { code?: unknown }).code === "EPIPE");
}
