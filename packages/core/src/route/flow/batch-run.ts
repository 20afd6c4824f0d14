import { sleep } from "../../contract/abort.ts";
import { ACCEPTED } from "../../contract/disposition.ts";
import { coreErrors } from "../../errors/errors.ts";
import { inheritPositions, type MessageBatch } from "../../message/batch.ts";
import { partPosition } from "../../message/parts.ts";
import { Wakeup } from "../../util/async.ts";
import { isSuccess, type SendOutcome, verdictAfterDeadLetter } from "../failure/interpret.ts";
import type { HandlerCaller, HandlerCalls } from "../handler/caller.ts";
import { handlerFailure } from "../handler/handler.ts";
import { copyToSlab } from "../handler/results.ts";
import type { Assignment } from "../state/assignment.ts";
import type { Receipt, Turn } from "../state/in-flight.ts";
import { SLICE_MS } from "../state/pacer.ts";
import type { Ending } from "../state/phase.ts";
import type { Committer } from "./committer.ts";
import type { FlowContext } from "./context.ts";
import type { FinalOutcome } from "./dispositions.ts";
import type { Output } from "./output.ts";
import { isWritten, TaskList } from "./task-list.ts";
import { selectCalls, selectSends, type Task, yieldingToSkipped } from "./worklist.ts";

/** What a run works on. */
export interface BatchWork {
  readonly batch: MessageBatch;
  readonly turn: Turn;
  /** Absent if `batch` is only a part of its delivery. No message is then acknowledged early. */
  readonly receipt: Receipt | undefined;
}

/**
 * The third stage: takes one batch through the handler and the output, until each message has its outcome.
 *
 * A batch without a handler is first sent whole, and needs nothing more if that succeeds. Otherwise each message gets a task, and
 * one loop repeats the most urgent step: acknowledge, write dead letters, send, start calls or wait. The handler's calls run in
 * the background, so that their results are published every second, and at once on a responder, whose callers are waiting.
 *
 * Invariants:
 * - The loop does all writes of the batch, so they never overlap. It sends only in the batch's turn, or after giving the turn up.
 * - It holds one slot from its start to its end, except while it is parked.
 * - Nothing is retried once the assignment is no longer active. When no more work is possible, the unfinished messages are
 *   returned to the source.
 */
export class BatchRun {
  private readonly batch: MessageBatch;
  private readonly turn: Turn;
  private readonly receipt: Receipt | undefined;
  private readonly output: Output;
  private readonly committer: Committer;
  private readonly context: FlowContext;
  private readonly assignment: Assignment;
  private readonly wakeup = new Wakeup();
  private readonly tasks: TaskList;
  /** The sequence number of the batch's first message. */
  private readonly firstSequence: number;
  /** The monotonic time of the receipt, or of the latest early acknowledgment. */
  private reportedAt: number;
  /** The groups of calls that `startCalls` has started and that have not ended. */
  private runningGroups = 0;
  private hasSent = false;
  private stopWatchdog: (() => void) | undefined;

  /** Create runs in the order of receipt. */
  constructor({ batch, turn, receipt }: BatchWork, output: Output, committer: Committer, context: FlowContext) {
    this.batch = batch;
    this.turn = turn;
    this.receipt = receipt;
    this.output = output;
    this.committer = committer;
    this.context = context;

    this.assignment = context.assignments.current;
    this.firstSequence = context.inFlight.numberMessages(batch.length);
    this.reportedAt = context.clock.monotonic();
    this.tasks = new TaskList(batch, this.assignment, this.wakeup, context);
  }

  /** Set if a verdict ends the connection or the route. */
  get ending(): Ending | undefined {
    return this.tasks.ending;
  }

  /** A send has failed. If it timed out, the sink may still be reading the batch. */
  get hadFailures(): boolean {
    return this.tasks.hasSendFailed;
  }

  /**
   * @returns The outcome of each message, or `undefined` if all were accepted.
   * @throws If the sink returns malformed outcomes.
   */
  async run(): Promise<readonly FinalOutcome[] | undefined> {
    const { batch, tasks, turn } = this;
    const { finishedWork, handler, inFlight, pacer, yielder } = this.context;

    if (inFlight.lookahead.isUsed) {
      await inFlight.admitted();
      await yielder.yieldIfDue();
    }

    const earlierWork = finishedWork?.take(batch);
    this.restartWatchdog();
    const queued = inFlight.slots.acquire();
    if (queued) await queued;

    this.assignment.batches.add(this.wakeup);
    try {
      // A handler can start before the batch's turn. Without one, there is nothing to do until then.
      if (!handler && turn.pending) await turn.pending;

      const sendsWhole = !handler && !earlierWork && pacer.sliceSize >= batch.length && this.mayWrite;
      if (sendsWhole && tasks.maySendWhole && !this.isSuspended) {
        const outcomes = await this.send(batch);
        if (!outcomes || outcomes.every(isSuccess)) return this.countSuccesses(outcomes);

        tasks.create();
        tasks.recordSend(tasks.all, outcomes);
      } else {
        tasks.create(earlierWork);
      }

      await this.finishTasks();
      return tasks.all.map(({ outcome }) => outcome!);
    } finally {
      this.close();
    }
  }

  /** Tells `Attempts` that the sink works, after a send without failures. Returns `outcomes`. */
  private countSuccesses<Outcomes extends readonly FinalOutcome[] | undefined>(outcomes: Outcomes): Outcomes {
    for (const outcome of outcomes ?? [ACCEPTED]) {
      if (isWritten(outcome)) this.context.attempts.succeeded("output");
    }
    return outcomes;
  }

  private close(): void {
    // Workers of the handler that outlive an aborted run must not start further messages.
    this.tasks.haltAt = 0;
    this.wakeup.close();
    this.assignment.leave(this.wakeup);
    this.context.inFlight.slots.release();
    this.stopWatchdog?.();
  }

  private async finishTasks(): Promise<void> {
    const { tasks } = this;
    const { clock, plan } = this.context;
    void this.turn.pending?.then(() => this.wakeup.wake());

    for (;;) {
      const now = clock.monotonic();
      tasks.removeFinished(now);
      if (tasks.unfinished.length === 0 || this.assignment.isAborted) break;

      const letters = tasks.unfinished.filter(needsDeadLetter);
      const sends = this.defersWrites ? [] : this.nextSends();
      const hasUnreported = tasks.unreported.length > 0;
      const isReportDue = plan.responds || now - this.reportedAt >= SLICE_MS / 2;

      if (hasUnreported && isReportDue) await this.report();
      else if (letters.length > 0) await this.writeDeadLetters(letters);
      else if (sends.length > 0) tasks.recordSend(sends, await this.send(this.batchOf(sends)));
      else {
        this.startCalls();
        if (this.runningGroups > 0) await this.wait(Math.min(SLICE_MS, tasks.msUntilRetry(now)));
        else if (!this.mayContinue) break;
        else if (hasUnreported) await this.report();
        else await this.waitIdle(now);
      }
    }
    await this.returnUnfinished();
  }

  /** Acknowledges the finished messages ahead of the others. */
  private async report(): Promise<void> {
    const finished = this.tasks.unreported.splice(0);
    this.reportedAt = this.context.clock.monotonic();
    this.restartWatchdog();
    if (!this.receipt) return;

    const indices = finished.map(({ index }) => index);
    const outcomes = finished.map(({ outcome }) => outcome!);
    await this.committer.settlePart(this.receipt, indices, outcomes);
  }

  private async returnUnfinished(): Promise<void> {
    const { unfinished } = this.tasks;
    const [first] = unfinished;
    if (!first) return;

    this.assignment.returned(this.firstSequence + first.index);
    this.tasks.abandonUnfinished();
    while (unfinished.some(needsDeadLetter)) await this.writeDeadLetters(unfinished.filter(needsDeadLetter));
  }

  // What may happen now

  /** Whether a batch that has nothing to do now can get work by waiting. */
  private get mayContinue(): boolean {
    return this.turn.pending !== undefined || this.mayRetry || this.awaitsKey;
  }

  /** At a stop: whether a message may still be finished, as soon as an earlier batch has finished its key. */
  private get awaitsKey(): boolean {
    const { isActive, batches } = this.assignment;
    if (isActive) return false;

    return this.tasks.unfinished.some(({ index }) => {
      const earlier = this.tasks.claims[index]?.previous;
      return earlier !== undefined && batches.has(earlier.holder);
    });
  }

  private get mayRetry(): boolean {
    return this.assignment.isActive && this.tasks.haltAt === Number.POSITIVE_INFINITY;
  }

  private get isSuspended(): boolean {
    return this.context.attempts.isSuspended && this.mayRetry;
  }

  /** Whether results must wait: for the batch's turn, or for its other results if a component needs whole batches. */
  private get defersWrites(): boolean {
    const isIncomplete = this.runningGroups > 0 && this.context.policy.keepsBatches && this.assignment.isActive;
    return this.turn.pending !== undefined || isIncomplete;
  }

  /** False after an abort or a fatal verdict, and on an ordered route after an earlier batch has returned a message. */
  private get mayWrite(): boolean {
    const { phase, plan } = this.context;
    if (this.assignment.isAborted || phase.hasSinkFailed) return false;

    const isBehindReturned = this.assignment.firstReturned < this.firstSequence;
    return !(isBehindReturned && plan.order.scope === "all");
  }

  /** Whether a message may start its next step, apart from the order of messages. */
  private isDue(task: Task, now: number): boolean {
    const isDue = task.index < this.tasks.haltAt && task.dueAt <= now && (!task.failure || this.mayRetry);
    return isDue && !this.isSuspended && !this.tasks.ticketAt(task.index)?.isBehind;
  }

  private mayCall(task: Task, now: number): boolean {
    if (!this.isDue(task, now) || this.tasks.claims[task.index]?.mayCall === false) return false;
    return this.assignment.mayStart(this.firstSequence + task.index);
  }

  // The handler

  /** Passes the messages that may start to the handler, in the background. */
  private startCalls(): void {
    const { handler } = this.context;
    if (!handler) return;

    const selected = this.nextCalls();
    if (selected.length > 0) void this.call(handler, selected);
  }

  private nextCalls(): Task[] {
    const { turn } = this;
    const { unfinished } = this.tasks;
    const { clock, pacer, plan } = this.context;
    const now = clock.monotonic();

    // Running calls and results that wait for the turn count toward the slice, which limits unpublished work.
    const isInSlice = ({ state, failure }: Task) =>
      state === "handling" || (turn.pending && state === "ready" && !failure);
    const selected = selectCalls(unfinished, {
      scope: plan.order.scope,
      limit: pacer.sliceSize - unfinished.filter(isInSlice).length,
      isDue: (task) => this.mayCall(task, now),
    });
    if (!plan.handler?.isBatch) return selected;

    // A batch handler gets its batch whole if it can, so it waits for the keys that earlier batches have.
    const isIncomplete = turn.pending && selected.length < unfinished.length;
    return isIncomplete || this.runningGroups > 0 ? [] : selected;
  }

  /** Makes one attempt with each task. Never rejects. */
  private async call(handler: HandlerCaller, selected: readonly Task[]): Promise<void> {
    const { batch, tasks, wakeup } = this;
    const { attempts, clock, handlerWrappers, pacer, plan } = this.context;
    const { generation } = tasks;
    const selectedAt = clock.monotonic();
    let firstStartedAt = selectedAt;
    let started = 0;

    for (const task of selected) task.state = "handling";
    this.runningGroups += 1;

    // A late result is ignored: its task is no longer `handling` if an abort has returned it to the source.
    const isHandling = (index: number): boolean => tasks.at(index).state === "handling";
    const calls: HandlerCalls = {
      indices: selected.map(({ index }) => index),
      keys: tasks.keys,
      signal: this.assignment.aborted.signal,
      wrappers: handlerWrappers,
      messageAt: (index) => batch.at(index),
      attemptOf: (index) => (tasks.ticketAt(index)?.attempts ?? 0) + (tasks.at(index).failure?.failures ?? 0) + 1,
      start: (index) => {
        if (generation !== tasks.generation || !this.mayCall(tasks.at(index), selectedAt)) return false;
        this.assignment.started(this.firstSequence + index);
        if (started++ === 0) firstStartedAt = clock.monotonic();
        return true;
      },
      onSkipped: (index) => {
        if (isHandling(index)) tasks.at(index).state = "new";
        wakeup.wakeSoon();
      },
      onResult: (index, results) => {
        attempts.succeeded("handler");
        if (isHandling(index)) tasks.recordResults(tasks.at(index), results);
        if (plan.responds) wakeup.wakeSoon();
      },
      onError: (index, thrown, groupSize) => {
        wakeup.wakeSoon();
        if (!isHandling(index)) return true;
        return tasks.recordHandlerError(tasks.at(index), handlerFailure(thrown), groupSize);
      },
    };

    try {
      await handler.run(calls);
    } catch (cause) {
      tasks.halt(0, { route: "reconnect", error: coreErrors.UNREADABLE({}, { cause }) });
    }

    pacer.measured("handler", started, clock.monotonic() - firstStartedAt);
    this.runningGroups -= 1;
    wakeup.wake();
  }

  // The output and the dead letters

  private nextSends(): Task[] {
    const { unfinished, claims } = this.tasks;
    const { clock, handler, pacer, plan, policy } = this.context;

    // A stop still sends the handler's results, which are finished work. Without a handler, another slice would be new work.
    const isNewWork = !handler && this.hasSent;
    if (!this.mayWrite || (isNewWork && this.assignment.interrupted.signal.aborted)) return [];

    const now = clock.monotonic();
    const mayReorder = plan.order.scope !== "all" && pacer.writesEachMessage && !plan.output.output.ordered;
    const yielding = mayReorder ? yieldingToSkipped(unfinished) : undefined;

    return selectSends(unfinished, {
      scope: plan.order.scope,
      limit: pacer.sliceSize,
      onePerKey: this.tasks.sendsOnePerKey,
      isDue: (task) => this.isDue(task, now) && !yielding?.has(task) && claims[task.index]?.mayWrite !== false,
      isExpected: (task) => {
        // Once halted, no call is awaited, so that one that hangs cannot keep the later results from being published.
        if (task.failure || this.assignment.halted.signal.aborted || policy.repliesOvertake) return false;
        return task.state === "handling" || (task.state === "new" && this.mayCall(task, now));
      },
    });
  }

  /** Returns the messages to send for these tasks, with the source positions of the messages that they came from. */
  private batchOf(selected: readonly Task[]): MessageBatch {
    const { batch } = this;
    const indices = new Uint32Array(selected.map(({ index }) => index));
    if (!this.context.handler) return selected.length === batch.length ? batch : batch.select(indices);

    const results = inheritPositions(copyToSlab(selected.map(({ result }) => result!)), batch, indices);
    const { positions } = results;
    if (positions && selected.some(({ part }) => part > 0))
      results.positions = (at) => partPosition(positions(at), "handler", selected[at]!.part);
    return results;
  }

  private send(batch: MessageBatch): Promise<readonly SendOutcome[] | undefined> {
    this.hasSent = true;
    return this.output.send(batch, this.assignment.aborted.signal);
  }

  /** Writes the dead letters of the candidates that have failed in the same step as the first one. */
  private async writeDeadLetters(candidates: readonly Task[]): Promise<void> {
    const { batch, tasks } = this;
    const { closed, deadLetters, policy } = this.context;
    const step = tasks.stepOf(candidates[0]!);
    const selected = candidates.filter((task) => tasks.stepOf(task) === step);
    const letters = selected.map(({ index, result, error, failure }) => ({
      message: result ?? batch.at(index),
      error,
      attempts: Math.max(1, failure?.attempts ?? 1),
      location: batch.locate?.(index),
    }));

    // An abort must not interrupt the dead letters of a source that will not redeliver, because they are the only copy.
    const signal = policy.losesAtStop ? closed : this.assignment.aborted.signal;
    const outcomes = await deadLetters!.write(step, letters, signal, step);

    for (const [at, task] of selected.entries()) {
      const outcome = outcomes[at]!;
      if (isSuccess(outcome)) tasks.recordLetter(task, outcome);
      else tasks.carryOut(task, outcome.error, verdictAfterDeadLetter(policy, step, outcome.error));
    }
  }

  // Waiting

  /** Waits for the turn, a retry or a key. The batch is parked meanwhile, unless later batches must wait for its retry. */
  private async waitIdle(now: number): Promise<void> {
    const { turn } = this;
    const { unfinished } = this.tasks;
    const { inFlight, plan } = this.context;
    const blocksLater = plan.order.scope === "all" || unfinished.some(({ blocksOutput }) => blocksOutput);
    const parks = turn.pending !== undefined || !blocksLater;

    // If it is this batch's turn, it has sent all that it can, and only waits for a retry or a key. Pass the turn on, so
    // that one failing message does not block later batches. The queue of each key still keeps that key in order.
    if (parks && !turn.pending) turn.leave();
    if (parks) inFlight.park(unfinished.length);
    inFlight.notify();
    this.stopWatchdog?.();

    await this.wait(this.tasks.msUntilRetry(now));

    if (parks) await inFlight.unpark(unfinished.length);
    this.restartWatchdog();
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

  private restartWatchdog(): void {
    this.stopWatchdog?.();
    this.stopWatchdog = this.context.watchdog.watch();
  }
}

function needsDeadLetter({ state }: Task): boolean {
  return state === "letter";
}
