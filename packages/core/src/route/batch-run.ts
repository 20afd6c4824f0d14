import type { RoutePlan } from "../config/check-route.ts";
import type { Clock } from "../contract/clock.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import { ACCEPTED, DEDUPLICATED, type Outcome } from "../contract/disposition.ts";
import type { DeadLetters, FailingMessage, Requests, Verdict } from "../contract/failures.ts";
import type { HandlerWrapper } from "../contract/handler.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, isExhausted, isNotAttempted, kindOf, outageOf, rootCause } from "../errors/mqb-error.ts";
import { batchOf, inheritPositions, type MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import { partPosition } from "../message/parts.ts";
import type { Assignment } from "./assignment.ts";
import type { Dispatcher, Turn } from "./dispatcher.ts";
import type { Attempts } from "./failure/attempts.ts";
import { decide, failureOf } from "./failure/decide.ts";
import { stopError } from "./failure/stop-error.ts";
import { type FinishedWork, recordOf, nackKey } from "./finished-work.ts";
import { handlerFailure, isHandlerFailure, keysOf, type RouteHandler } from "./handler.ts";
import { type Pacer, SLICE_MS } from "./pacer.ts";
import type { Ending, FinalOutcome, Success } from "./publish.ts";
import { combinedOutcome, inRotation, pauseForOutage, selectCalls, selectSends, Task } from "./worklist.ts";

/** On a route without an order, a failed write holds back later ones for this many attempts, which take about a second. */
const BLOCKING_ATTEMPTS = 7;

/** What the batches of one connection share. */
export interface RunContext {
  readonly plan: RoutePlan;
  readonly clock: Clock;
  readonly handler: RouteHandler | undefined;
  readonly handlerWrappers: ReadonlyMap<string, HandlerWrapper>;
  readonly policy: DeliveryPolicy;
  readonly attempts: Attempts;
  readonly requests: Requests | undefined;
  readonly deadLetters: DeadLetters | undefined;
  readonly finishedWork: FinishedWork | undefined;
  readonly dispatcher: Dispatcher;
  readonly pacer: Pacer;
  /** Like `Publisher.send`, but never rejects. */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
}

/** Connects a run to its delivery. */
export interface RunOwner {
  readonly turn: Turn;
  /** See `FailureCircumstances.hasCaller`. */
  readonly hasCaller: boolean;
  /** Whether `onFinished` reaches the source. */
  readonly acksEarly: boolean;
  /** Called with messages that are settled while others of the batch are not. Must not reject. */
  onFinished(indices: readonly number[], outcomes: readonly FinalOutcome[]): Promise<void>;
  /** Called when the run starts and stops to wait for a retry. */
  onWaiting(isWaiting: boolean): void;
}

/**
 * Takes one batch through the handler and the output, until each message has its outcome. `Task` describes the states of a
 * message. A batch without a handler that succeeds in one send needs no tasks.
 *
 * One loop does all writes. The handler's calls run in the background, so that their results can be published every second.
 * A responder publishes and reports each result at once, because a caller waits for it.
 *
 * Invariants:
 * - A message that has passed a step does not enter it again, unless it has overtaken a failed message of its key.
 * - Nothing from `haltAt` on starts, and nothing is retried once it is set or the assignment is no longer active. When no more
 *   work is possible, the unfinished messages are returned to the source.
 * - The key of a returned message is never released, so no later batch of the assignment handles it.
 */
export class BatchRun {
  /** Set if a verdict ends the connection or the route. */
  ending: Ending | undefined;
  /** A send has failed. If it timed out, the sink may still be reading the batch. */
  hasFailures = false;
  /** The number of messages that were nacked only after their backoff. */
  delayedNacks = 0;
  private readonly batch: MessageBatch;
  private readonly context: RunContext;
  private readonly owner: RunOwner;
  private readonly assignment: Assignment;
  private readonly firstSequence: number;
  private readonly keys: readonly (string | undefined)[] | undefined;
  private readonly unfinishedByKey = new Map<string | undefined, number>();
  private tasks: readonly Task[] = [];
  private unfinished: readonly Task[] = [];
  private unreported: Task[] = [];
  private reportedAt: number;
  private isCalling = false;
  /** Ends the current calls early, because a failure has changed which messages may start. */
  private pausesCalls = false;
  private hasSent = false;
  /** `unfinished` has a task that must be replaced by its parts. */
  private hasSplit = false;
  private scheduledWake: NodeJS.Immediate | undefined;
  private haltAt = Number.POSITIVE_INFINITY;
  private onWake: (() => void) | undefined;

  /** Create runs in the order of receipt. */
  constructor(batch: MessageBatch, context: RunContext, owner: RunOwner) {
    this.batch = batch;
    this.context = context;
    this.owner = owner;
    this.assignment = context.dispatcher.assignment;
    this.firstSequence = context.dispatcher.number(batch.length);
    this.reportedAt = context.clock.monotonic();

    this.keys = keysOf(batch, context.handler);
    for (const key of this.keys ?? []) {
      this.unfinishedByKey.set(key, (this.unfinishedByKey.get(key) ?? 0) + 1);
      this.assignment.requestKey(key, this);
    }
  }

  /**
   * @returns The outcome of each message, or `undefined` if all were accepted.
   * @throws If the sink returns malformed outcomes.
   */
  async run(): Promise<readonly FinalOutcome[] | undefined> {
    const { batch, context, owner } = this;
    const { handler, pacer, dispatcher } = context;
    const earlierWork = context.finishedWork?.take(batch);
    const queued = dispatcher.slots.acquire();
    if (queued) await queued;

    this.assignment.members.add(this);
    try {
      if (!handler && owner.turn.pending) await owner.turn.pending;

      if (handler || earlierWork || pacer.sliceSize < batch.length || !this.mayWrite) this.createTasks(earlierWork);
      else {
        const outcomes = await this.write(batch);
        if (!outcomes || outcomes.every(isSuccess)) {
          for (const outcome of outcomes ?? [ACCEPTED]) this.countSuccess(outcome);
          return outcomes;
        }
        this.createTasks(undefined);
        this.recordSend(this.tasks, outcomes);
      }

      await this.finishTasks();
      return this.tasks.map(({ outcome }) => outcome!);
    } finally {
      this.haltAt = 0;
      clearImmediate(this.scheduledWake);
      this.assignment.members.delete(this);
      dispatcher.slots.release();
    }
  }

  wake(): void {
    this.onWake?.();
  }

  /** The calls that end in one turn of the event loop are answered together. */
  private onCallEnded(): void {
    if (!this.context.plan.responds) return;
    this.scheduledWake ??= setImmediate(() => {
      this.scheduledWake = undefined;
      this.wake();
    });
  }

  /** Whether a message must still be handled at a stop, as soon as an earlier batch has finished its key. */
  private get awaitsKey(): boolean {
    const { assignment } = this;
    if (!this.keys || assignment.interrupted.signal.aborted || !this.context.policy.repliesOvertake) return false;

    return this.unfinished.some(({ key }) => {
      const owner = assignment.ownerOf(key);
      return owner !== undefined && owner !== this && assignment.members.has(owner);
    });
  }

  private get mayRetry(): boolean {
    return this.assignment.isActive && this.haltAt === Number.POSITIVE_INFINITY;
  }

  private get mayWrite(): boolean {
    const { aborted, firstReturned } = this.assignment;
    return !aborted.signal.aborted && !(firstReturned < this.firstSequence && this.context.plan.order.scope === "all");
  }

  private createTasks(earlierWork: ReturnType<FinishedWork["take"]>): void {
    const state = this.context.handler ? "new" : "ready";
    const tasks: Task[] = [];
    for (let index = 0; index < this.batch.length; index++) {
      const task = new Task(index, this.keys?.[index], state);
      const work = earlierWork?.[index];
      if (work === "settled") this.finish(task, DEDUPLICATED as Success);
      else if (work) this.recordResult(task, work);
      tasks.push(task);
    }
    this.tasks = tasks;
    this.unfinished = tasks;
  }

  private async finishTasks(): Promise<void> {
    const { clock, plan, policy } = this.context;
    const { turn } = this.owner;
    void turn.pending?.then(() => this.wake());

    for (;;) {
      const now = clock.monotonic();
      this.removeFinished(now);
      if (this.unfinished.length === 0 || this.assignment.aborted.signal.aborted) break;

      const letters = this.unfinished.filter(({ state }) => state === "letter");
      const isDeferred = turn.pending || (this.isCalling && policy.keepsBatches && this.assignment.isActive);
      const sends = isDeferred ? [] : this.nextSends();
      const hasNews = this.unreported.length > 0;

      if (hasNews && (plan.responds || now - this.reportedAt >= SLICE_MS / 2)) await this.report();
      else if (letters.length > 0) await this.writeLetters(letters);
      else if (sends.length > 0) this.recordSend(sends, await this.write(this.batchOf(sends)));
      else if (this.isCalling || this.startCalls() || turn.pending) await this.wait(SLICE_MS);
      else if (!this.mayRetry && !this.awaitsKey) break;
      else if (hasNews) await this.report();
      else await this.waitForRetry(now);
    }
    this.returnUnfinished();
  }

  private removeFinished(now: number): void {
    if (this.hasSplit) this.unfinished = this.unfinished.flatMap((task) => task.parts ?? task);
    this.hasSplit = false;

    // A delayed nack would delay the acks of the other messages too.
    const holdsAcks = !this.owner.acksEarly && this.tasks.some(({ state }) => state === "finished");

    for (const task of this.unfinished) {
      if (task.state === "nack" && (task.dueAt <= now || holdsAcks)) this.nack(task, now);
    }
    this.unfinished = this.unfinished.filter(({ state }) => state !== "finished");
  }

  private report(): Promise<void> {
    const tasks = this.unreported;
    this.unreported = [];
    this.reportedAt = this.context.clock.monotonic();
    return this.owner.onFinished(
      tasks.map(({ index }) => index),
      tasks.map(({ outcome }) => outcome!),
    );
  }

  private isDue(task: Task, now: number): boolean {
    if (task.index >= this.haltAt || task.dueAt > now || (task.failure && !this.mayRetry)) return false;
    return !this.keys || this.assignment.ownerOf(task.key) === this;
  }

  private mayCall(task: Task, now: number): boolean {
    return this.isDue(task, now) && this.assignment.mayStart(this.firstSequence + task.index);
  }

  private nextCalls(): Task[] {
    const { plan, clock, pacer } = this.context;
    const now = clock.monotonic();
    const unpublished = this.unfinished.filter(({ state, failure }) => state === "ready" && !failure).length;
    return selectCalls(this.unfinished, {
      scope: this.keys ? "key" : plan.order.scope,
      limit: this.owner.turn.pending ? pacer.sliceSize - unpublished : pacer.sliceSize,
      isDue: (task) => this.mayCall(task, now),
    });
  }

  /** Returns `false` if no message can be passed to the handler now. */
  private startCalls(): boolean {
    const { handler, clock, pacer, attempts, plan, policy } = this.context;
    const selected = handler ? this.nextCalls() : [];
    if (!handler || selected.length === 0) return false;

    // Earlier batches have some of its keys.
    const isIncomplete = this.owner.turn.pending && selected.length < this.unfinished.length;
    if (policy.keepsBatches && isIncomplete) return false;

    for (const task of selected) task.state = "handling";
    this.isCalling = true;
    this.pausesCalls = false;
    const startedAt = clock.monotonic();
    // With keys, a longer slice would leave more gaps for a stop to close.
    const measuresTail = (handler.queue?.limit ?? 1) > 1 && !this.keys;
    let lastStartedAt = startedAt;
    let started = 0;

    const calls = handler.caller.run({
      indices: selected.map(({ index }) => index),
      keys: this.keys,
      signal: this.assignment.aborted.signal,
      wrappers: this.context.handlerWrappers,
      messageAt: (index) => this.batch.at(index),
      attemptOf: (index) => this.attemptOf(this.tasks[index]!),
      start: (index) => {
        if (this.pausesCalls || !this.mayCall(this.tasks[index]!, startedAt)) return false;
        this.assignment.started(this.firstSequence + index);
        started += 1;
        if (measuresTail) lastStartedAt = clock.monotonic();
        return true;
      },
      onResult: (index, results) => {
        attempts.succeeded("handler");
        this.onCallEnded();
        this.recordResult(this.tasks[index]!, results);
      },
      onError: (index, error, suspects) => {
        this.onCallEnded();
        return this.recordError(this.tasks[index]!, handlerFailure(error, this.batch, index, plan.name), suspects);
      },
    });

    const onUnreadable = (cause: unknown): void => {
      this.halt(0, { route: "reconnect", error: coreErrors.UNREADABLE({}, { cause }) });
    };
    void calls.catch(onUnreadable).then(() => {
      for (const task of selected) if (task.state === "handling") task.state = "new";
      if (measuresTail) pacer.measuredTail(clock.monotonic() - lastStartedAt);
      pacer.measured("handler", started, clock.monotonic() - startedAt);
      this.isCalling = false;
      this.wake();
    });
    return true;
  }

  private attemptOf(task: Task): number {
    if (this.usesRedrive) task.failure ??= this.context.attempts.takeNackedByHandler(() => this.nackKey(task));
    return (task.failure?.failures ?? 0) + 1;
  }

  private recordResult(task: Task, results: readonly Message[]): void {
    // An abort has returned the message while the call was running.
    if (task.outcome) return;

    task.failure?.settled();
    task.failure = undefined;
    task.maxGroup = Number.POSITIVE_INFINITY;
    task.state = "ready";

    if (results.length === 0) this.finish(task, ACCEPTED as Success);
    else if (results.length === 1) task.result = results[0];
    else {
      task.split(results);
      this.hasSplit = true;
    }
  }

  /** Returns whether the later messages of its key must wait. */
  private recordError(task: Task, error: unknown, suspects: number): boolean {
    if (task.outcome) return true;

    task.state = "new";
    this.fail(task, error, suspects, this.context.clock.monotonic());
    const isUnsettled = task.state === "new";
    if (isUnsettled && !this.keys && this.context.plan.order.scope === "all") this.pausesCalls = true;
    return isUnsettled;
  }

  private nextSends(): Task[] {
    const { plan, policy, clock, pacer, handler } = this.context;
    // The handler's results are finished work. Without a handler, another slice would be new work.
    const isNewWork = !handler && this.hasSent;
    if (!this.mayWrite || (isNewWork && this.assignment.interrupted.signal.aborted)) return [];

    const now = clock.monotonic();
    const rotates = plan.order.scope === "none" && pacer.writesEachMessage && !plan.output.output!.ordered;
    return selectSends(rotates ? inRotation(this.unfinished) : this.unfinished, {
      scope: plan.order.scope,
      limit: pacer.sliceSize,
      onePerKey: pacer.writesEachMessage,
      isDue: (task) => this.isDue(task, now),
      isExpected: (task) => {
        // A call that hangs must not keep the results after it from being published at a stop.
        if (task.failure || this.assignment.halted.signal.aborted || policy.repliesOvertake) return false;
        return task.state === "handling" || (task.state === "new" && this.mayCall(task, now));
      },
    });
  }

  private batchOf(tasks: readonly Task[]): MessageBatch {
    const { batch } = this;
    const indices = new Uint32Array(tasks.map(({ index }) => index));
    if (!this.context.handler) return tasks.length === batch.length ? batch : batch.select(indices);

    const results = inheritPositions(batchOf(tasks.map(({ result }) => result!)), batch, indices);
    const { positions } = results;
    if (positions && tasks.some(({ part }) => part > 0))
      results.positions = (at) => partPosition(positions(at), "handler", tasks[at]!.part);
    return results;
  }

  private async write(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    const { clock, pacer } = this.context;
    const [startedAt, busyBefore, reservedBefore] = [clock.monotonic(), pacer.busyMs, pacer.reservedMs];
    this.hasSent = true;
    const outcomes = await this.context.send(batch, this.assignment.aborted.signal);

    const busyMs = Math.min(clock.monotonic() - startedAt, pacer.busyMs - busyBefore);
    const slowMs = Math.max(busyMs, pacer.reservedMs - reservedBefore);
    const succeeded = slowMs > 0 && outcomes ? outcomes.filter(({ type }) => type !== "failed").length : batch.length;
    pacer.measured("output", succeeded, slowMs);
    return outcomes;
  }

  private recordSend(tasks: readonly Task[], outcomes: readonly Outcome[] = []): void {
    const { clock } = this.context;
    if (outcomes.length > 0 && outcomes.every(isSkipped)) {
      // Outside a stop, only a sink that has given up skips every message.
      if (this.assignment.isActive) this.ending ??= { route: "reconnect", error: coreErrors.SKIPPED_ALL({}) };
      this.haltAt = 0;
      return;
    }

    const now = clock.monotonic();
    const groupSizes = countByCause(outcomes);
    const lastSuccess = outcomes.findLastIndex(isWritten);
    const retriedKeys = new Set<string | undefined>();
    const skipped: Task[] = [];
    let hasOutage = false;

    for (const [at, task] of tasks.entries()) {
      const outcome = outcomes.length > 0 ? outcomes[at]! : ACCEPTED;
      task.missedTurn = false;
      if (isSkipped(outcome)) skipped.push(task);
      else if (outcome.type === "failed") {
        this.failSend(task, outcome.error, groupSizes.get(rootCause(outcome.error)) ?? 1, at < lastSuccess, now);
        if (this.keys && this.isRedone(task)) retriedKeys.add(task.key);
        hasOutage ||= outageOf(outcome.error) !== undefined;
      } else if (!(isWritten(outcome) && retriedKeys.has(task.key))) {
        this.countSuccess(outcome);
        this.finish(task, outcome);
      }
    }
    if (hasOutage && skipped.length > 0) pauseForOutage(this.unfinished, skipped);
  }

  /** A filtered message says nothing about the sink. But it is how a `handler` middleware that returns nothing succeeds. */
  private countSuccess(outcome: Outcome): void {
    const { attempts, handler } = this.context;
    if (isWritten(outcome)) attempts.succeeded("output");
    if (!handler && (isWritten(outcome) || outcome.type === "filtered")) attempts.succeeded("handler");
  }

  private failSend(task: Task, error: unknown, groupSize: number, wasOvertaken: boolean, now: number): void {
    const isFirstInLine = task.failure ? task.blocksOutput : !wasOvertaken;
    this.fail(task, this.attribute(task, error, wasOvertaken), groupSize, now);
    task.blocksOutput = isFirstInLine && task.state === "ready" && this.suspectsSink(task);
    this.pausesCalls = true;
    this.hasFailures = true;
  }

  /** A response such as HTTP 403 or 404 is a fault of the environment, unless the server has accepted a later message. */
  private attribute(task: Task, error: unknown, wasOvertaken: boolean): unknown {
    const isRefusal = kindOf(error, "retryable") === "connection" && isExhausted(error) && !outageOf(error);
    if (!isRefusal || !this.context.policy.retries || this.owner.hasCaller || !this.context.pacer.writesEachMessage)
      return error;

    const wasRefusedAlone = codeOf(task.error) === coreErrors.REFUSED_ALONE.code;
    return wasOvertaken || wasRefusedAlone ? coreErrors.REFUSED_ALONE({}, { cause: error }) : error;
  }

  /** Whether a failed message will be written later, by this run or after a redelivery. */
  private isRedone({ state, verdict }: Task): boolean {
    return state === "ready" || (verdict?.message === "nack" && this.context.policy.afterNack === "redelivered");
  }

  /** If a write failed because of the sink, letting later messages pass would only reorder them. */
  private suspectsSink({ error, failure }: Task): boolean {
    const { plan, pacer } = this.context;
    if (pacer.writesEachMessage) return false;
    return plan.input.input!.changes || outageOf(error) !== undefined || (failure?.attempts ?? 0) < BLOCKING_ATTEMPTS;
  }

  /**
   * Asks for the verdict on a failure, and carries it out.
   * @param groupSize The number of messages that have failed with this one error.
   */
  private fail(task: Task, error: unknown, groupSize: number, now: number): void {
    // An aborted call or send says nothing about the message, which goes back unfinished.
    if (this.assignment.aborted.signal.aborted) return;

    const { requests, attempts } = this.context;
    if (this.usesRedrive) task.failure ??= attempts.takeNacked(this.nackKey(task));
    const failure = this.track(task, error);
    const verdict = failure.failed(error, {
      isShared: groupSize > 1,
      hasCaller: this.owner.hasCaller,
      hasRequester: requests?.isFinal(this.batch.id(task.index), error) === true,
    });
    this.carryOut(task, error, verdict);
    if (verdict.message !== "retry") return;

    const [isOutage, isShared, isFirst] = [outageOf(error) !== undefined, groupSize > 1, failure.failures === 1];
    const isNacked = this.usesRedrive && !isOutage && (!isShared || (isFirst && !this.owner.acksEarly));
    if (isNacked) task.state = "nack";
    if (isShared && !isOutage && !isFirst) task.maxGroup = Math.ceil(groupSize / 2);
    task.dueAt = isNacked && isFirst ? now : now + (verdict.delayMs ?? 0);
  }

  private track(task: Task, error: unknown): FailingMessage {
    const step = isHandlerFailure(error) ? "handler" : this.stepOf(task);
    return (task.failure ??= this.context.attempts.track(step, recordOf(this.batch, task.index)));
  }

  private carryOut(task: Task, error: unknown, verdict: Verdict): void {
    const { message, route } = verdict;
    task.error = error;
    task.verdict = verdict;
    if (route !== "continue") this.halt(task.index, { route, error: this.routeError(task, error) });

    if (message === "retry") return;
    if (message === "dead_letter") task.state = "letter";
    else if (route !== "continue") this.returnToSource(task, { type: "failed", error, verdict });
    else this.finish(task, { type: "failed", error, verdict });
  }

  /** Returns the error with which a message ends its connection or route. It names the record if that may be the cause. */
  private routeError(task: Task, error: unknown): unknown {
    const failure = failureOf(error, this.stepOf(task));
    if (failure.class !== "invalid" && failure.class !== "transient") return error;
    return stopError(recordOf(this.batch, task.index), error, failure, this.context.policy);
  }

  /** A failed message goes back to its broker, whose delivery limit or redrive policy can then set it aside. */
  private get usesRedrive(): boolean {
    const { afterLastAttempt, hasDeadLetter } = this.context.policy;
    return afterLastAttempt === "nack" && !hasDeadLetter;
  }

  private nackKey({ index }: Task): string {
    const { input, options } = this.context.plan;
    // Mistaking a message for an equal one only lengthens its backoff, but a drain would give up too early.
    return nackKey(this.batch, index, input.input!.stableIds || options.exitOnEmpty);
  }

  private nack(task: Task, now: number): void {
    if (task.dueAt <= now && (task.failure?.failures ?? 0) > 1) this.delayedNacks += 1;
    if (task.failure) this.context.attempts.rememberNacked(this.nackKey(task), task.failure, this.stepOf(task));
    this.finish(task, { type: "failed", error: task.error, verdict: { message: "nack", route: "continue" } });
  }

  private stepOf({ result }: Task): "handler" | "output" {
    return this.context.handler && !result ? "handler" : "output";
  }

  private async writeLetters(candidates: readonly Task[]): Promise<void> {
    const { batch } = this;
    const step = this.stepOf(candidates[0]!);
    const tasks = candidates.filter((task) => this.stepOf(task) === step);
    const letters = tasks.map(({ index, result, error, failure }) => ({
      message: result ?? batch.at(index),
      error,
      attempts: Math.max(1, failure?.attempts ?? 1),
      location: batch.locate?.(index),
    }));

    const outcomes = await this.context.deadLetters!.write(step, letters, this.assignment.aborted.signal);
    const withoutLetters = { ...this.context.policy, hasDeadLetter: false };
    for (const [at, task] of tasks.entries()) {
      const outcome = outcomes[at]!;
      if (outcome.type !== "failed") this.finish(task, outcome);
      else this.carryOut(task, outcome.error, decide(withoutLetters, failureOf(outcome.error, step)));
    }
  }

  /** Starts nothing from `index` on. A failure of the route outranks other endings, which may be its consequences. */
  private halt(index: number, ending: Ending): void {
    this.haltAt = Math.min(this.haltAt, index);
    if (!this.ending || (ending.route === "fail" && this.ending.route !== "fail")) this.ending = ending;
  }

  private returnUnfinished(): void {
    if (this.unfinished.length === 0) return;

    const { policy } = this.context;
    const hasEnded = this.ending?.route === "end";
    const verdict = decide(policy, { class: hasEnded ? "end" : "skipped", step: "output" });
    const error = verdict.message === "drop" ? (this.ending?.error ?? coreErrors.RETURNED({})) : undefined;
    const returned = { type: "failed", error, verdict } as const;
    this.assignment.firstReturned = Math.min(
      this.assignment.firstReturned,
      this.firstSequence + this.unfinished[0]!.index,
    );
    for (const task of this.unfinished) this.returnToSource(task, returned);
  }

  private returnToSource(task: Task, outcome: FinalOutcome): void {
    task.state = "finished";
    task.outcome = outcome;
    task.failure?.settled();
    task.isReturned = true;
    if (task.parent) {
      this.finishPart(task.parent);
      return;
    }

    const results = (task.parts ?? [task]).flatMap(({ result }) => result ?? []);
    if (results.length > 0) this.context.finishedWork?.remember(this.batch, task.index, results);
  }

  private finishPart(parent: Task): void {
    const { parts = [] } = parent;
    parent.unfinishedParts -= 1;
    if (parent.unfinishedParts > 0) return;

    const outcome = combinedOutcome(parts);
    if (parts.some(({ isReturned }) => isReturned)) this.returnToSource(parent, outcome);
    else this.finish(parent, outcome);
  }

  private finish(task: Task, outcome: FinalOutcome): void {
    task.state = "finished";
    task.outcome = outcome;
    task.failure?.settled();
    if (task.parent) {
      this.finishPart(task.parent);
      return;
    }

    // A nack waits for the commit of the whole delivery, unless it is an error reply.
    if (outcome.type !== "failed" || outcome.verdict.sendsErrorReply || outcome.verdict.message === "reject")
      this.unreported.push(task);

    if (!this.keys) return;
    const remaining = (this.unfinishedByKey.get(task.key) ?? 1) - 1;
    this.unfinishedByKey.set(task.key, remaining);
    if (remaining === 0) this.assignment.releaseKey(task.key, this);
  }

  /** Waits until a retry is due or an earlier batch releases a key. Later batches continue meanwhile, if they may. */
  private async waitForRetry(now: number): Promise<void> {
    const { plan, dispatcher } = this.context;
    const { unfinished, owner } = this;
    const dueAt = unfinished.reduce(
      (first, task) => (task.dueAt > now ? Math.min(first, task.dueAt) : first),
      Infinity,
    );
    const parks = plan.order.scope !== "all" && !unfinished.some(({ blocksOutput }) => blocksOutput);

    if (parks) dispatcher.park(owner.turn, unfinished.length);
    owner.onWaiting(true);
    await this.wait(Math.ceil(dueAt - now));
    if (parks) await dispatcher.unpark(unfinished.length);
    owner.onWaiting(false);
  }

  /** Waits for `wake`, or for `ms` milliseconds. */
  private wait(ms: number): Promise<void> {
    const { clock } = this.context;
    const overdueAt = clock.monotonic() + ms + SLICE_MS;
    return new Promise((resolve) => {
      const cancel = Number.isFinite(ms) ? clock.timer(ms, () => this.wake()) : undefined;
      this.onWake = () => {
        this.onWake = undefined;
        cancel?.();
        // The process was suspended. The source's timers must run before the next write, because its session may have expired.
        if (clock.monotonic() > overdueAt) clock.timer(0, resolve);
        else resolve();
      };
    });
  }
}

function isSuccess(outcome: Outcome): outcome is Success {
  return outcome.type !== "failed";
}

function isWritten({ type }: Outcome): boolean {
  return type === "accepted" || type === "replied" || type === "deduplicated";
}

function isSkipped(outcome: Outcome): boolean {
  return outcome.type === "failed" && isNotAttempted(outcome.error);
}

/** Counts the failures by their root cause, because a middleware may wrap one error once per message. */
function countByCause(outcomes: readonly Outcome[]): Map<unknown, number> {
  const counts = new Map<unknown, number>();
  for (const outcome of outcomes) {
    if (outcome.type !== "failed") continue;
    const cause = rootCause(outcome.error);
    counts.set(cause, (counts.get(cause) ?? 0) + 1);
  }
  return counts;
}
