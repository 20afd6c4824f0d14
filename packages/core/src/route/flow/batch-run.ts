import { sleep } from "../../contract/abort.ts";
import { ACCEPTED, DEDUPLICATED, type Outcome } from "../../contract/disposition.ts";
import type { FailingMessage, Verdict } from "../../contract/failures.ts";
import { classify } from "../../errors/classify.ts";
import { coreErrors } from "../../errors/errors.ts";
import { outageOf } from "../../errors/mqb-error.ts";
import { batchOf, inheritPositions, type MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import { partPosition } from "../../message/parts.ts";
import { Wakeup } from "../../util/async.ts";
import { decide, failureOf, stopError } from "../failure/decide.ts";
import { isSuccess, type SendOutcome, type Success } from "../failure/interpret.ts";
import type { HandlerCaller, HandlerCalls } from "../handler/caller.ts";
import { handlerFailure, keysOf } from "../handler/handler.ts";
import type { Assignment } from "../state/assignment.ts";
import { type FinishedWork, recordOf } from "../state/finished-work.ts";
import type { Receipt, Turn } from "../state/in-flight.ts";
import type { KeyClaim } from "../state/key-queues.ts";
import { SLICE_MS } from "../state/pacer.ts";
import type { Ending } from "../state/phase.ts";
import type { Committer } from "./committer.ts";
import type { FlowContext } from "./context.ts";
import type { FinalOutcome } from "./dispositions.ts";
import type { Output } from "./output.ts";
import { combinedOutcome, pauseForOutage, selectCalls, selectSends, Task, yieldingToSkipped } from "./worklist.ts";

/** On a route without an order, a failed write holds back later ones for this many attempts, which take about a second. */
const BLOCKING_ATTEMPTS = 7;

/** Connects a run to its delivery. */
export interface RunOwner {
  readonly turn: Turn;
  /** See `FailureCircumstances.hasCaller`. */
  readonly hasCaller: boolean;
  readonly receipt: Receipt | undefined;
}

/**
 * Takes one batch through the handler and the output, until each message has its outcome. `Task` describes the states of a
 * message. A batch without a handler that succeeds in one send needs no tasks.
 *
 * One loop does all writes. The handler's calls run in the background, so that their results can be published every second, and
 * so that a retry or a message whose key has become free can start while other calls are running.
 * A responder publishes and reports each result at once, because a caller waits for it.
 *
 * Invariants:
 * - A message that has passed a step does not enter it again, unless it has overtaken a failed message of its key.
 * - Nothing from `haltAt` on starts, and nothing is retried once it is set or the assignment is no longer active. When no more
 *   work is possible, the unfinished messages are returned to the source.
 * - On an ordered route, no written message is acknowledged before the failed ones in front of it are settled.
 * - The key of a returned message is never released, so no later batch of the assignment writes it.
 */
export class BatchRun {
  /** Set if a verdict ends the connection or the route. */
  ending: Ending | undefined;
  /** A send has failed. If it timed out, the sink may still be reading the batch. */
  hasFailures = false;
  private readonly batch: MessageBatch;
  private readonly context: FlowContext;
  private readonly output: Output;
  private readonly committer: Committer;
  private readonly owner: RunOwner;
  private readonly assignment: Assignment;
  private readonly firstSequence: number;
  private readonly keys: readonly (string | undefined)[] | undefined;
  /** By index, for the messages that have a key. */
  private readonly claims: readonly (KeyClaim | undefined)[];
  private tasks: readonly Task[] = [];
  private unfinished: readonly Task[] = [];
  private unreported: Task[] = [];
  private reportedAt: number;
  /** The number of groups of calls that `startCalls` has started and that have not ended. */
  private runningGroups = 0;
  /** Increases when a failure changes which messages may start. The groups from before it then skip their remaining messages. */
  private selection = 0;
  private stopWatchdog: (() => void) | undefined;
  private hasSent = false;
  /** `unfinished` has a task that must be replaced by its parts. */
  private hasSplit = false;
  private haltAt = Number.POSITIVE_INFINITY;
  private readonly wakeup = new Wakeup();

  /** Create runs in the order of receipt. */
  constructor(batch: MessageBatch, context: FlowContext, owner: RunOwner, output: Output, committer: Committer) {
    this.committer = committer;
    this.output = output;
    this.batch = batch;
    this.context = context;
    this.owner = owner;
    this.assignment = context.assignments.current;
    this.firstSequence = context.inFlight.numberMessages(batch.length);
    this.reportedAt = context.clock.monotonic();

    this.keys = keysOf(batch, context.plan);
    this.claims =
      this.keys?.map((key) => (key === undefined ? undefined : this.assignment.keys.add(key, this.wakeup))) ?? [];
  }

  /**
   * @returns The outcome of each message, or `undefined` if all were accepted.
   * @throws If the sink returns malformed outcomes.
   */
  async run(): Promise<readonly FinalOutcome[] | undefined> {
    const { batch, context, owner } = this;
    const { handler, pacer, inFlight } = context;
    const earlierWork = context.finishedWork?.take(batch);
    this.restartWatchdog();
    const queued = inFlight.slots.acquire();
    if (queued) await queued;

    this.assignment.batches.add(this.wakeup);
    try {
      if (!handler && owner.turn.pending) await owner.turn.pending;

      if (handler || earlierWork || pacer.sliceSize < batch.length || !this.mayWrite) this.createTasks(earlierWork);
      else {
        const outcomes = await this.send(batch);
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
      this.wakeup.close();
      this.assignment.leave(this.wakeup);
      inFlight.slots.release();
      this.stopWatchdog?.();
    }
  }

  /** Whether a batch that has nothing to do now can get work by waiting. */
  private get mayContinue(): boolean {
    return this.owner.turn.pending !== undefined || this.mayRetry || this.awaitsKey;
  }

  /** At a stop: whether a message may still be finished, as soon as an earlier batch has finished its key. */
  private get awaitsKey(): boolean {
    const { isActive, batches } = this.assignment;
    if (isActive) return false;

    return this.unfinished.some(({ index }) => {
      const earlier = this.claims[index]?.previous;
      return earlier !== undefined && batches.has(earlier.holder);
    });
  }

  private get mayRetry(): boolean {
    return this.assignment.isActive && this.haltAt === Number.POSITIVE_INFINITY;
  }

  /** Results wait for the batch's turn, and for its other results if a component needs whole batches. */
  private get defersWrites(): boolean {
    const isIncomplete = this.runningGroups > 0 && this.context.policy.keepsBatches && this.assignment.isActive;
    return this.owner.turn.pending !== undefined || isIncomplete;
  }

  private get mayWrite(): boolean {
    const { aborted, firstReturned } = this.assignment;
    if (aborted.signal.aborted || this.context.phase.hasSinkFailed) return false;
    return !(firstReturned < this.firstSequence && this.context.plan.order.scope === "all");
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
    const { clock, plan } = this.context;
    void this.owner.turn.pending?.then(() => this.wakeup.wake());

    for (;;) {
      const now = clock.monotonic();
      this.removeFinished(now);
      if (this.unfinished.length === 0 || this.assignment.aborted.signal.aborted) break;

      const letters = this.unfinished.filter(needsLetter);
      const sends = this.defersWrites ? [] : this.nextSends();
      const hasNews = this.unreported.length > 0;

      if (hasNews && (plan.responds || now - this.reportedAt >= SLICE_MS / 2)) await this.report();
      else if (letters.length > 0) await this.writeLetters(letters);
      else if (sends.length > 0) this.recordSend(sends, await this.send(this.batchOf(sends)));
      else {
        this.startCalls();
        if (this.runningGroups > 0) await this.wait(Math.min(SLICE_MS, this.msUntilRetry(now)));
        else if (!this.mayContinue) break;
        else if (hasNews) await this.report();
        else await this.waitIdle(now);
      }
    }
    await this.returnUnfinished();
  }

  private removeFinished(now: number): void {
    if (this.hasSplit) this.unfinished = this.unfinished.flatMap((task) => task.parts ?? task);
    this.hasSplit = false;

    const blocked = new Set<string | undefined>();
    for (const task of this.unfinished) {
      const group = this.orderGroupOf(task);
      const isReleased = task.state === "written" && task.index < this.haltAt && !blocked.has(group);
      if (isReleased || (task.state === "nack" && task.dueAt <= now)) this.finish(task, task.outcome!);
      else if (task.state !== "finished") blocked.add(group);
    }
    this.unfinished = this.unfinished.filter(({ state }) => state !== "finished");
  }

  /** Names the messages that wait for this one if it fails: all, those of its key, or none (`undefined`). */
  private orderGroupOf({ key }: Task): string | undefined {
    return this.context.plan.order.scope === "all" ? "all" : key;
  }

  /** Acknowledges the finished messages ahead of the others. */
  private async report(): Promise<void> {
    const finished = this.unreported.splice(0);
    this.reportedAt = this.context.clock.monotonic();
    this.restartWatchdog();
    if (!this.owner.receipt) return;

    const indices = finished.map(({ index }) => index);
    const outcomes = finished.map(({ outcome }) => outcome!);
    await this.committer.settlePart(this.owner.receipt, indices, outcomes);
  }

  private isDue(task: Task, now: number): boolean {
    return task.index < this.haltAt && task.dueAt <= now && (!task.failure || this.mayRetry);
  }

  private mayCall(task: Task, now: number): boolean {
    if (!this.isDue(task, now) || this.claims[task.index]?.mayCall === false) return false;
    return this.assignment.mayStart(this.firstSequence + task.index);
  }

  private nextCalls(): Task[] {
    const { plan, clock, pacer } = this.context;
    const { turn } = this.owner;
    const now = clock.monotonic();

    // Running calls and results that wait for the turn count toward the slice, which limits unpublished work.
    const isInSlice = ({ state, failure }: Task) =>
      state === "handling" || (turn.pending && state === "ready" && !failure);
    const selected = selectCalls(this.unfinished, {
      scope: plan.order.scope,
      limit: pacer.sliceSize - this.unfinished.filter(isInSlice).length,
      isDue: (task) => this.mayCall(task, now),
    });
    if (!plan.handler?.isBatch) return selected;

    // A batch handler gets its batch whole if it can, so it waits for the keys that earlier batches have.
    const isIncomplete = turn.pending && selected.length < this.unfinished.length;
    return isIncomplete || this.runningGroups > 0 ? [] : selected;
  }

  /** Passes the messages that may start to the handler, in the background. */
  private startCalls(): void {
    const { handler } = this.context;
    const selected = handler ? this.nextCalls() : [];
    if (handler && selected.length > 0) void this.call(handler, selected);
  }

  /** Makes one attempt with each task. Never rejects. */
  private async call(handler: HandlerCaller, tasks: readonly Task[]): Promise<void> {
    const { clock, pacer, attempts, plan, handlerWrappers } = this.context;
    const { selection } = this;
    const selectedAt = clock.monotonic();
    let firstStartedAt = selectedAt;
    let started = 0;

    for (const task of tasks) task.state = "handling";
    this.runningGroups += 1;

    // A task is no longer `handling` if an abort has returned it meanwhile.
    const calls: HandlerCalls = {
      indices: tasks.map(({ index }) => index),
      keys: this.keys,
      signal: this.assignment.aborted.signal,
      wrappers: handlerWrappers,
      messageAt: (index) => this.batch.at(index),
      attemptOf: (index) => (this.tasks[index]!.failure?.failures ?? 0) + 1,
      start: (index) => {
        if (selection !== this.selection || !this.mayCall(this.tasks[index]!, selectedAt)) return false;
        this.assignment.started(this.firstSequence + index);
        if (started++ === 0) firstStartedAt = clock.monotonic();
        return true;
      },
      onSkipped: (index) => {
        if (this.tasks[index]!.state === "handling") this.tasks[index]!.state = "new";
        this.wakeup.wakeSoon();
      },
      onResult: (index, results) => {
        attempts.succeeded("handler");
        if (this.tasks[index]!.state === "handling") this.recordResult(this.tasks[index]!, results);
        if (plan.responds) this.wakeup.wakeSoon();
      },
      onError: (index, error, suspects) => {
        this.wakeup.wakeSoon();
        return this.recordError(this.tasks[index]!, handlerFailure(error, this.batch, index, plan.name), suspects);
      },
    };

    try {
      await handler.run(calls);
    } catch (cause) {
      this.halt(0, { route: "reconnect", error: coreErrors.UNREADABLE({}, { cause }) });
    }
    pacer.measured("handler", started, clock.monotonic() - firstStartedAt);
    this.runningGroups -= 1;
    this.wakeup.wake();
  }

  private recordResult(task: Task, results: readonly Message[]): void {
    task.failure?.settled();
    task.failure = undefined;
    task.error = undefined;
    task.verdict = undefined;
    task.maxGroup = Number.POSITIVE_INFINITY;
    task.state = "ready";
    this.markHandled(task);

    if (results.length === 0) this.finish(task, ACCEPTED as Success);
    else if (results.length === 1) task.result = results[0];
    else {
      task.split(results);
      this.hasSplit = true;
    }
  }

  private markHandled(task: Task): void {
    const claim = this.claims[task.index];
    if (claim && !task.isHandled) this.assignment.keys.handled(claim);
    task.isHandled = true;
  }

  /** Returns whether the later messages of its key must wait. */
  private recordError(task: Task, error: unknown, suspects: number): boolean {
    if (task.state !== "handling") return true;

    task.state = "new";
    this.fail(task, error, suspects, this.context.clock.monotonic());
    const isUnsettled = !isFinished(task);
    if (isUnsettled && this.context.plan.order.scope === "all") this.selection += 1;
    return isUnsettled;
  }

  private nextSends(): Task[] {
    const { plan, policy, clock, pacer, handler } = this.context;
    // The handler's results are finished work. Without a handler, another slice would be new work.
    const isNewWork = !handler && this.hasSent;
    if (!this.mayWrite || (isNewWork && this.assignment.interrupted.signal.aborted)) return [];

    const now = clock.monotonic();
    const rotates = plan.order.scope !== "all" && pacer.writesEachMessage && !plan.output.output!.ordered;
    const yielding = rotates ? yieldingToSkipped(this.unfinished) : undefined;
    return selectSends(this.unfinished, {
      scope: plan.order.scope,
      limit: pacer.sliceSize,
      onePerKey: pacer.writesEachMessage,
      isDue: (task) => this.isDue(task, now) && !yielding?.has(task) && this.claims[task.index]?.mayWrite !== false,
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

  private send(batch: MessageBatch): Promise<readonly SendOutcome[] | undefined> {
    this.hasSent = true;
    return this.output.send(batch, this.assignment.aborted.signal);
  }

  private recordSend(tasks: readonly Task[], results: readonly SendOutcome[] | undefined): void {
    const outcomes: readonly SendOutcome[] = results ?? new Array<SendOutcome>(tasks.length).fill(ACCEPTED as Success);
    if (outcomes.every(isSkipped)) {
      // Outside a stop, only a sink that has given up skips every message.
      if (this.assignment.isActive) this.ending ??= { route: "reconnect", error: coreErrors.SKIPPED_ALL({}) };
      this.haltAt = 0;
      return;
    }

    // Count first, so that the verdict on each failure reflects the successes after it in this send.
    for (const [at, outcome] of outcomes.entries()) {
      if (outcome.type !== "failed") this.countSuccess(outcome);
      else if (!isSkipped(outcome)) this.track(tasks[at]!);
    }

    const now = this.context.clock.monotonic();
    const lastSuccess = outcomes.findLastIndex(isWritten);
    const unsettled = new Map<string | undefined, Task>();
    const skipped: Task[] = [];
    let hasOutage = false;

    for (const [at, outcome] of outcomes.entries()) {
      const task = tasks[at]!;
      const group = this.orderGroupOf(task);
      task.missedTurn = false;

      if (isSkipped(outcome)) skipped.push(task);
      else if (outcome.type !== "failed") this.recordSuccess(task, outcome, unsettled.get(group));
      else {
        this.failSend(task, outcome.error, outcome.groupSize, at < lastSuccess, now);
        hasOutage ||= outageOf(outcome.error) !== undefined;
        const blocksGroup = group !== undefined && !isFinished(task);
        if (blocksGroup && unsettled.get(group)?.state !== "ready") unsettled.set(group, task);
      }
    }
    if (hasOutage && skipped.length > 0) pauseForOutage(this.unfinished, skipped);
  }

  /**
   * Finishes a message that has succeeded, unless it has overtaken a failed one on an ordered route.
   * @param overtaken An earlier message of the same send and order group that has failed and is not settled.
   */
  private recordSuccess(task: Task, outcome: Success, overtaken: Task | undefined): void {
    if (overtaken && isWritten(outcome)) {
      // The retry would take effect after it, so it stays `ready` and is written again.
      if (task.key !== undefined && overtaken.state === "ready") return;

      if (this.context.policy.afterNack === "redelivered") {
        task.state = "written";
        task.outcome = outcome;
        return;
      }
    }
    this.finish(task, outcome);
  }

  /** A filtered message says nothing about the sink. */
  private countSuccess(outcome: Outcome): void {
    if (isWritten(outcome)) this.context.attempts.succeeded("output");
  }

  private failSend(task: Task, error: unknown, groupSize: number, wasOvertaken: boolean, now: number): void {
    const isFirstInLine = task.verdict ? task.blocksOutput : !wasOvertaken;
    this.fail(task, error, groupSize, now);
    task.blocksOutput = isFirstInLine && task.state === "ready" && this.suspectsSink(task);
    this.selection += 1;
    this.hasFailures = true;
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

    const failure = this.track(task);
    const verdict = failure.failed(error, {
      isShared: groupSize > 1,
      hasCaller: this.owner.hasCaller,
      hasRequester: this.context.accounting.requests?.isFinal(this.batch.id(task.index), error) === true,
    });
    task.dueAt = now + (verdict.delayMs ?? 0);
    this.carryOut(task, error, verdict);

    // The first transient failure is probably momentary, so the group stays together for one more send.
    const failureClass = classify(error);
    const seeksCulprit = failureClass === "invalid" || (failureClass === "transient" && failure.failures > 1);
    if (groupSize > 1 && seeksCulprit) task.maxGroup = Math.ceil(groupSize / 2);
  }

  private track(task: Task): FailingMessage {
    return (task.failure ??= this.context.attempts.track(this.stepOf(task), recordOf(this.batch, task.index)));
  }

  private carryOut(task: Task, error: unknown, verdict: Verdict): void {
    const { message, route } = verdict;
    task.error = error;
    task.verdict = verdict;
    if (route !== "continue") this.halt(task.index, { route, error: this.routeError(task, error) });

    const outcome = { type: "failed", error, verdict } as const;
    if (message === "retry") return;
    if (message === "dead_letter") task.state = "letter";
    else if (route !== "continue") this.returnToSource(task, outcome);
    else if (!verdict.delayMs) this.finish(task, outcome);
    else {
      task.state = "nack";
      task.outcome = outcome;
    }
  }

  /** Returns the error with which a message ends its connection or route. It names the record if that may be the cause. */
  private routeError(task: Task, error: unknown): unknown {
    const failure = failureOf(error, this.stepOf(task));
    if (failure.class !== "invalid" && failure.class !== "transient") return error;
    return stopError(recordOf(this.batch, task.index), error, failure, this.context.policy);
  }

  private stepOf({ result }: Task): "handler" | "output" {
    return this.context.handler && !result ? "handler" : "output";
  }

  private async writeLetters(candidates: readonly Task[]): Promise<void> {
    const { batch } = this;
    const { policy, deadLetters, closed } = this.context;
    const step = this.stepOf(candidates[0]!);
    const tasks = candidates.filter((task) => this.stepOf(task) === step);
    const letters = tasks.map(({ index, result, error, failure }) => ({
      message: result ?? batch.at(index),
      error,
      attempts: Math.max(1, failure?.attempts ?? 1),
      location: batch.locate?.(index),
    }));

    // An abort must not interrupt the letters of a source that will not redeliver, because they are the only copy.
    const signal = policy.losesAtStop ? closed : this.assignment.aborted.signal;
    const outcomes = await deadLetters!.write(step, letters, signal);

    const withoutLetters = { ...policy, hasDeadLetter: false };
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

  /** Gives back the messages that cannot be finished. None gets the error of another, which could make a source discard it. */
  private async returnUnfinished(): Promise<void> {
    const { assignment, unfinished } = this;
    if (unfinished.length === 0) return;
    assignment.firstReturned = Math.min(assignment.firstReturned, this.firstSequence + unfinished[0]!.index);

    const failureClass = this.ending?.route === "end" ? "end" : "skipped";
    const { policy, stopping } = this.context;
    const verdict = decide(policy, { class: failureClass, step: "output", isStop: stopping.aborted });

    for (const task of unfinished) {
      const ownError = task.error === undefined ? {} : { cause: task.error };
      const error = verdict.message === "nack" ? undefined : coreErrors.NOT_DELIVERED({}, ownError);

      if (verdict.message === "nack") task.failure?.abandoned();
      if (verdict.message === "dead_letter") this.carryOut(task, error, verdict);
      else this.returnToSource(task, { type: "failed", error, verdict });
    }
    while (unfinished.some(needsLetter)) await this.writeLetters(unfinished.filter(needsLetter));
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

    this.markHandled(task);
    const claim = this.claims[task.index];
    if (claim) this.assignment.keys.finished(claim);
  }

  /** Returns the time until the next retry or delayed nack, or `Infinity`. */
  private msUntilRetry(now: number): number {
    const dueAt = this.unfinished.reduce(
      (first, task) => (task.dueAt > now ? Math.min(first, task.dueAt) : first),
      Infinity,
    );
    return Math.ceil(dueAt - now);
  }

  /** Waits for the turn, a retry or a key. The batch is parked meanwhile, unless later batches must wait for its retry. */
  private async waitIdle(now: number): Promise<void> {
    const { plan, inFlight } = this.context;
    const { unfinished, owner } = this;
    const blocksLater = plan.order.scope === "all" || unfinished.some(({ blocksOutput }) => blocksOutput);
    const parks = owner.turn.pending !== undefined || !blocksLater;

    // Give up the turn, so that later batches can write. An idle batch that has its turn is waiting for a failed message.
    if (parks && !owner.turn.pending) owner.turn.leave();
    if (parks) inFlight.park(unfinished.length);
    inFlight.notify();
    this.stopWatchdog?.();
    await this.wait(this.msUntilRetry(now));
    if (parks) await inFlight.unpark(unfinished.length);
    this.restartWatchdog();
  }

  private restartWatchdog(): void {
    this.stopWatchdog?.();
    this.stopWatchdog = this.context.watchdog.watch();
  }

  /** Waits for the wakeup, or for `ms` milliseconds, which may be `Infinity`. */
  private async wait(ms: number): Promise<void> {
    const { clock } = this.context;
    const overdueAt = clock.monotonic() + ms + SLICE_MS;

    const cancel = Number.isFinite(ms) ? clock.timer(ms, () => this.wakeup.wake()) : undefined;
    await this.wakeup.wait();
    cancel?.();

    // If the process was suspended, let the source's timers run before the next write. Its session may have expired.
    if (clock.monotonic() > overdueAt) await sleep(clock, 0);
  }
}

function needsLetter({ state }: Task): boolean {
  return state === "letter";
}

/** Whether later messages need not wait for it. */
function isFinished({ state, isReturned }: Task): boolean {
  return state === "finished" && !isReturned;
}

function isWritten({ type }: Outcome): boolean {
  return type === "accepted" || type === "replied" || type === "deduplicated";
}

function isSkipped(outcome: SendOutcome): boolean {
  return outcome.type === "failed" && outcome.isSkipped;
}
