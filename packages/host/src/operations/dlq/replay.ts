import { type Expansion, shownPath } from "@mqb/config";
import type { Bridge, Route, RoutePlan } from "@mqb/core";
import {
  addressSystem,
  batchOf,
  describeError,
  failed,
  isNotAttempted,
  kindOf,
  type Message,
  type MessageBatch,
  NO_POSITIONS,
  type Outcome,
  type Publisher,
  RECEIVED_PREFIX,
  SENDER_PREFIX,
} from "@mqb/core/plugin";
import { DEAD_LETTER, outputDigest } from "@mqb/sdk/commands";
import { hostErrors } from "../../errors.ts";
import { type Capture, type DeadLetterQueue, type Letter, ROUTE_CAPTURE, type Settler } from "./queue.ts";

const MAX_ERRORS = 100;
/** The step of a letter that the handler has rejected, and the path at which it reenters the route. */
const HANDLER = "handler";
const WITHOUT_FAILURE = Object.values(DEAD_LETTER).map((key) => [key, undefined] as const);

/** Returns a letter as the route had it when it failed. */
function restore(letter: Message): Message {
  const { metadata } = letter;
  const received = metadata.get(DEAD_LETTER.received)?.split(" ") ?? [];
  const marks = received.flatMap((key) => {
    const saved = addressSystem(key) && !metadata.has(key) ? SENDER_PREFIX + key : key;
    const value = metadata.get(saved);
    const renamed =
      saved === key
        ? []
        : ([
            [saved, undefined],
            [key, value],
          ] as const);
    return [...renamed, [RECEIVED_PREFIX + key, value] as const];
  });
  return letter.with({ metadata: [...WITHOUT_FAILURE, ...marks] });
}

export interface ReplayTarget {
  readonly plan: RoutePlan;
  readonly bridge: Bridge;
  /** The route's latest run in this process. */
  readonly route?: Route | undefined;
  readonly expansion?: Expansion | undefined;
  /** Receives every letter, whichever output rejected it. */
  readonly capture?: Capture | undefined;
  /** Changes a letter before it is sent. The stored one stays as it is. */
  readonly edit?: ((letter: Message) => Message) | undefined;
}

/** Sends dead letters to the handler or the publishers that rejected them. A letter is removed only after it was accepted. */
export class Replay {
  readonly result = { replayed: 0, failed: 0, errors: [] as { id: string; error: string }[] };
  private readonly target: ReplayTarget;
  private readonly signal: AbortSignal;
  /** The outputs that this replay opened itself, by capture path. */
  private readonly opened = new Map<string, Publisher>();

  constructor(target: ReplayTarget, signal: AbortSignal) {
    this.target = target;
    this.signal = signal;
  }

  async run(queue: DeadLetterQueue, isSelected: (letter: Letter) => boolean): Promise<void> {
    try {
      const { plan, capture: chosen } = this.target;
      const viaHandler: Capture = { path: HANDLER, below: plan.output };
      const captures = chosen ? [chosen] : queue.captures;
      // The letter of a middleware must not match the whole output, whose outer middlewares it has already passed.
      const digests = captures.map(({ path, below }) =>
        path === ROUTE_CAPTURE ? path : outputDigest(plan.name, below),
      );
      await queue.settle(isSelected, async (selected, remove) => {
        const groups = new Map<Capture, Letter[]>([...captures, viaHandler].map((capture) => [capture, []]));
        for (const letter of selected) {
          const capture = chosen ?? captureOf(letter.message, captures, digests);
          const obstacle = obstacleOf(letter.message, plan, queue, chosen);
          if (obstacle) this.fail(letter, obstacle);
          else if (letter.message.metadata.get(DEAD_LETTER.step) === HANDLER) groups.get(viaHandler)!.push(letter);
          else if (capture) groups.get(capture)!.push(letter);
          else this.fail(letter, unknownOutput(captures, this.target.expansion));
        }
        for (const [capture, letters] of groups) {
          for (let rest = letters; rest.length > 0; ) rest = await this.replay(rest, capture, remove);
        }
      });
    } catch (error) {
      if (!this.signal.aborted || error !== this.signal.reason) throw error;
      const reason = `the replay was interrupted after ${this.result.replayed} were replayed, and the others remain`;
      throw hostErrors.CANNOT_REPLAY({ route: this.target.plan.name, reason });
    } finally {
      const closing = [...this.opened.values()].map(async (sink) => await sink.close());
      this.opened.clear();
      await Promise.allSettled(closing);
    }
  }

  /** Returns the letters to send again, because the output skipped them after a failure or at the end of a time slice. */
  private async replay(
    letters: readonly Letter[],
    capture: Capture,
    remove: Parameters<Settler>[1],
  ): Promise<Letter[]> {
    const { edit } = this.target;
    const batch = batchOf(letters.map(({ message }) => restore(edit?.(message) ?? message)));
    batch.positions = NO_POSITIONS;
    const outcomes = await this.send(batch, capture);
    const settled: Letter[] = [];
    const skipped: Letter[] = [];
    const hasProgress = outcomes?.some((outcome) => outcome.type !== "failed" || !isNotAttempted(outcome.error));
    let outputError: unknown;
    for (const [index, letter] of letters.entries()) {
      const outcome = outcomes?.[index];
      const error = outcome && "error" in outcome ? outcome.error : undefined;
      if (hasProgress && isNotAttempted(error)) {
        skipped.push(letter);
        continue;
      }
      if (outcome?.type === "failed" || error !== undefined) {
        if (!["permanent", "retryable"].includes(kindOf(error, "retryable"))) outputError ??= error;
        this.fail(letter, describeError(error));
        continue;
      }
      settled.push(letter);
      // An inner dead-letter middleware has written a new letter, which replaces this one.
      if (outcome?.type === "dead_lettered") this.fail(letter, "it was dead-lettered again");
      else this.result.replayed += 1;
    }
    await remove(settled);
    if (outputError === undefined) return skipped;
    const reason = `the output failed after ${this.result.replayed} were replayed, and the others remain`;
    throw hostErrors.CANNOT_REPLAY({ route: this.target.plan.name, reason }, { cause: outputError });
  }

  private async send(batch: MessageBatch, { path, below }: Capture): Promise<readonly Outcome[] | undefined> {
    const { plan, bridge, route } = this.target;
    const reject = (reason: string) => hostErrors.CANNOT_REPLAY({ route: plan.name, reason });
    const allFailed = (error: unknown): Outcome[] => new Array<Outcome>(batch.length).fill(failed(error));
    // Such a sink would skip the letters as duplicates, or overwrite data, because it has passed their positions.
    const setting = below.output!.requiresPositions;
    if (setting !== undefined) throw reject(`${setting} accepts messages only in source order`);
    const { load } = below.output!;
    if (load) throw reject(`${load.setting} writes only whole inputs; correct the input, and run the load again`);
    if (!this.opened.has(path)) {
      const shared = route?.reentry(path);
      if (shared) return await (async () => await shared.send(batch, this.signal))().catch(allFailed);
      if (route && !route.hasEnded && route.state !== "running" && route.state !== "scheduled")
        throw reject(`its state is ${route.state}`);
      this.opened.set(path, await bridge.openPlanned(plan.name, below, path === HANDLER ? plan : undefined));
    }
    const publisher = this.opened.get(path)!;
    const sending = (async () => await publisher.send(batch, this.signal))().catch(allFailed);
    // A buffering sink must not wait for more messages.
    const [outcomes] = await Promise.all([sending, publisher.flush?.()]);
    return outcomes;
  }

  private fail({ id }: Letter, error: string): void {
    this.result.failed += 1;
    if (this.result.errors.length < MAX_ERRORS) this.result.errors.push({ id, error });
  }
}

/** Why a letter must not be replayed: it would skip steps that it has not passed, such as one that masks or validates it. */
function obstacleOf(
  { metadata }: Message,
  plan: RoutePlan,
  queue: DeadLetterQueue,
  chosen: Capture | undefined,
): string | undefined {
  const step = metadata.get(DEAD_LETTER.step);
  // The letters of mq-bridge name no step, but it has only the `dlq` of an output.
  const isOfOutput =
    step === undefined ? queue.captures.every(({ path }) => path !== ROUTE_CAPTURE) : step === "output";
  // The letter of a handler that is not in the configuration, such as that of an application, would skip it.
  const isOfHandler = step === HANDLER && plan.handler !== undefined;
  if (!isOfOutput && !isOfHandler) {
    return "it failed before the output, and a replay would skip steps of the route; copy it back to the source instead, without the changes of the steps before the failing one";
  }

  if (metadata.get(DEAD_LETTER.path) === ROUTE_CAPTURE && chosen && chosen.path !== ROUTE_CAPTURE) {
    return `it has not passed the middlewares of the output, so it can be replayed only to ${ROUTE_CAPTURE}`;
  }
  return undefined;
}

/**
 * Finds the middleware that captured a letter. Branches can be reordered, so a branch is recognized only by its options.
 * The route's own output is also recognized after its options were corrected.
 */
function captureOf(
  { metadata }: Message,
  captures: readonly Capture[],
  digests: readonly string[],
): Capture | undefined {
  const path = metadata.get(DEAD_LETTER.path);
  // mq-bridge records no origin.
  if (path === undefined) return captures.length === 1 ? captures[0] : undefined;
  if (path === ROUTE_CAPTURE) return captures.find((capture) => capture.path === path);

  const endpointOf = (of: string): string => of.slice(0, of.lastIndexOf(".middlewares["));
  const digest = metadata.get(DEAD_LETTER.output) ?? "";
  const identical = captures.filter((_, index) => digests[index] === digest);
  if (identical.length > 0) return identical.find((one) => one.path === path) ?? identical[0];
  const sameEndpoint = captures.filter((_, index) => digests[index]!.split("-")[0] === digest.split("-")[0]);
  const own = endpointOf(path) === "output" ? captures.filter((one) => endpointOf(one.path) === "output") : [];
  const candidates = sameEndpoint.length > 0 ? sameEndpoint : own;
  if (new Set(candidates.map((one) => endpointOf(one.path))).size !== 1) return undefined;
  return candidates.length === 1 ? candidates[0] : candidates.find((one) => one.path === path);
}

function unknownOutput(captures: readonly Capture[], expansion: Expansion | undefined): string {
  const choices = captures.map(({ path }) => `--to ${shownPath(path, expansion)}`).join(" or ");
  return `the output that rejected it was changed, removed or is ambiguous; select one with mqb dlq replay ${choices}`;
}
