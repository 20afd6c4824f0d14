import { type Expansion, shownPath, withShownPaths } from "@mqb/config";
import type { Bridge, ResolvedEndpoint, Route, RoutePlan } from "@mqb/core";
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
import { HANDLER, sourceMetadataOf } from "@mqb/core/unstable";
import { DEAD_LETTER, outputDigest } from "@mqb/sdk/commands";
import { hostErrors } from "../../errors.ts";
import { isHeld, KeyedSinks } from "./newer-records.ts";
import { type Capture, type DeadLetterQueue, type Letter, ROUTE_CAPTURE, type Settler } from "./queue.ts";
import { type RemainingSteps, remainingSteps } from "./remaining-steps.ts";

const MAX_ERRORS = 100;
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
  return letter.with({ metadata: [...WITHOUT_FAILURE, ...sourceMetadataOf(metadata), ...marks] });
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
  /** Lets a letter replace a stored record with its key. Default: such a letter stays pending. */
  readonly force?: boolean | undefined;
}

/** The way of a letter: its remaining steps, and then the target below its capture. */
interface Itinerary extends RemainingSteps {
  readonly capture: Capture;
}

/** Sends dead letters on from where they have failed. A letter is removed only after the target has accepted it. */
export class Replay {
  readonly result = { replayed: 0, filtered: 0, failed: 0, held: 0, errors: [] as { id: string; error: string }[] };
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
      const captures = chosen ? [chosen] : queue.captures;
      // The letter of a middleware must not match the whole output, whose outer middlewares it has already passed.
      const digests = captures.map(({ path, below }) =>
        path === ROUTE_CAPTURE ? path : outputDigest(plan.name, below),
      );
      await queue.settle(isSelected, async (selected, remove) => {
        const groups = new Map<string, { itinerary: Itinerary; letters: Letter[] }>();
        for (const letter of selected) {
          const itinerary = this.itineraryOf(letter.message, captures, digests);
          if (typeof itinerary === "string") {
            this.fail(letter, itinerary);
            continue;
          }

          // The remaining steps are always the last ones before the capture, so their number identifies them.
          const key = `${itinerary.capture.path} ${itinerary.middlewares.length} ${itinerary.callsHandler}`;
          const group = groups.get(key) ?? { itinerary, letters: [] };
          groups.set(key, group);
          group.letters.push(letter);
        }

        for (const { itinerary, letters } of groups.values()) {
          for (let rest = letters; rest.length > 0; ) rest = await this.replay(rest, itinerary, remove);
        }
      });
    } catch (error) {
      if (!this.signal.aborted || error !== this.signal.reason) throw error;
      const reason = `the replay was interrupted after ${this.result.replayed} were replayed, and the others remain`;
      throw this.refusal(reason);
    } finally {
      const closing = [...this.opened.values()].map(async (sink) => await sink.close());
      this.opened.clear();
      await Promise.allSettled(closing);
    }
  }

  /** Returns the way of a letter, or else the reason why it cannot be replayed. */
  private itineraryOf(letter: Message, captures: readonly Capture[], digests: readonly string[]): Itinerary | string {
    const { plan, expansion, capture: chosen } = this.target;
    const capture = chosen ?? captureOf(letter, captures, digests);
    if (!capture) return unknownOutput(captures, expansion);

    // A `dlq` can lie in one branch of a fan-out or `switch`, and the other branches would not get the letter.
    if (letter.metadata.get(DEAD_LETTER.path) === ROUTE_CAPTURE && capture.path !== ROUTE_CAPTURE)
      return `it has not entered the target, so it can be replayed only to ${ROUTE_CAPTURE}`;

    const steps = remainingSteps(letter.metadata, plan, capture);
    return typeof steps === "string" ? withShownPaths(steps, expansion) : { ...steps, capture };
  }

  /** Returns the letters to send again, because the output skipped them after a failure or at the end of a time slice. */
  private async replay(
    letters: readonly Letter[],
    itinerary: Itinerary,
    remove: Parameters<Settler>[1],
  ): Promise<Letter[]> {
    const { edit } = this.target;
    const batch = batchOf(letters.map(({ message }) => restore(edit?.(message) ?? message)));
    batch.positions = NO_POSITIONS;
    const outcomes = await this.send(batch, itinerary);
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
        if (isHeld(error)) this.result.held += 1;
        this.fail(letter, describeError(error));
        continue;
      }
      settled.push(letter);
      // An inner dead-letter middleware has written a new letter, which replaces this one.
      if (outcome?.type === "dead_lettered") this.fail(letter, "it was dead-lettered again");
      else this.result.replayed += 1;
      if (outcome?.type === "filtered") this.result.filtered += 1;
    }
    await remove(settled);
    if (outputError === undefined) return skipped;
    const reason = `the target failed after ${this.result.replayed} were replayed, and the others remain`;
    throw hostErrors.CANNOT_REPLAY({ route: this.target.plan.name, reason }, { cause: outputError });
  }

  private async send(batch: MessageBatch, itinerary: Itinerary): Promise<readonly Outcome[] | undefined> {
    const { middlewares, callsHandler, capture } = itinerary;
    const { plan, bridge, force } = this.target;
    this.checkAcceptsLetters(capture);

    // The sinks of a running route replace records, so a replay that must not do so opens its own.
    const keyed = new KeyedSinks(plan, capture.below);
    const shared = force || keyed.isEmpty ? this.sharedTarget(itinerary) : undefined;
    const sink = shared ?? (await this.openTarget(capture, keyed));
    const remaining = { middlewares, callsHandler: callsHandler && !shared, target: capture.below };
    const steps = await bridge.openSteps(plan, remaining, sink);
    try {
      const outcomes = await trySend(steps, batch, this.signal);
      // A step must store its state before the letters are removed.
      await steps.flush?.();
      return outcomes;
    } finally {
      await steps.close();
    }
  }

  private checkAcceptsLetters({ below }: Capture): void {
    // Such a sink would skip the letters as duplicates, or overwrite data, because it has passed their positions.
    const setting = below.output!.requiresPositions;
    if (setting !== undefined) throw this.refusal(`${setting} accepts messages only in source order`);
    const { load } = below.output!;
    if (load)
      throw this.refusal(`${load.setting} writes only a whole source; correct the source, and run the load again`);
  }

  /**
   * Returns the open target of a route that runs in this process, behind its handler if the letters need that. They are
   * shared, because they may be exclusive or limit their concurrency.
   */
  private sharedTarget({ callsHandler, capture: { path } }: Itinerary): Pick<Publisher, "send"> | undefined {
    const { route } = this.target;
    if (!route || route.hasEnded || this.opened.has(path)) return undefined;

    const shared = route.reentry(callsHandler ? HANDLER : path);
    const isBetweenConnections = route.state !== "running" && route.state !== "scheduled";
    if (!shared && isBetweenConnections) throw this.refusal(`its state is ${route.state}`);
    return shared;
  }

  private refusal(reason: string): Error {
    return hostErrors.CANNOT_REPLAY({ route: this.target.plan.name, reason });
  }

  /** Opens the target below a capture for the rest of the replay. */
  private async openTarget({ path, below }: Capture, keyed: KeyedSinks): Promise<Pick<Publisher, "send">> {
    const { plan, bridge, route, force = false } = this.target;
    const adapt = (endpoint: ResolvedEndpoint) => keyed.adapt(endpoint, force);
    const describeInput = route?.reentry(path)?.describeInput;
    const entry = path === ROUTE_CAPTURE ? "output" : path;
    const publisher = this.opened.get(path) ?? (await bridge.openPlanned(plan, below, entry, { adapt, describeInput }));
    this.opened.set(path, publisher);

    return {
      async send(batch, signal) {
        // Flush while sending, so that a buffering sink does not wait for more messages.
        const [outcomes] = await Promise.all([trySend(publisher, batch, signal), publisher.flush?.()]);
        return outcomes;
      },
    };
  }

  private fail({ id }: Letter, error: string): void {
    this.result.failed += 1;
    if (this.result.errors.length < MAX_ERRORS) this.result.errors.push({ id, error });
  }
}

async function trySend(publisher: Publisher, batch: MessageBatch, signal: AbortSignal) {
  try {
    return await publisher.send(batch, signal);
  } catch (error) {
    return new Array<Outcome>(batch.length).fill(failed(error));
  }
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
  return `the target that rejected it was changed, removed or is ambiguous; select one with mqb dlq replay ${choices}`;
}
