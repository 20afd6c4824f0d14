import { ACCEPTED, DEDUPLICATED, type Outcome } from "../../contract/disposition.ts";
import type { Verdict } from "../../contract/failures.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import type { Ticket } from "../../message/position.ts";
import type { Wakeup } from "../../util/async.ts";
import type { RetriedMessage } from "../failure/attempts.ts";
import {
  endingError,
  POSTPONE,
  type SendFailure,
  type SendOutcome,
  type Success,
  verdictForUnfinished,
} from "../failure/interpret.ts";
import { keyReaderOf, keysOf } from "../handler/handler.ts";
import type { Assignment } from "../state/assignment.ts";
import { type EarlierWork, recordOf } from "../state/finished-work.ts";
import type { KeyClaim } from "../state/key-queues.ts";
import type { Ending } from "../state/phase.ts";
import type { FlowContext } from "./context.ts";
import type { FinalOutcome } from "./dispositions.ts";
import { combinedOutcome, pauseForOutage, Task } from "./worklist.ts";

/** On a route without an order, a failed write holds back later ones for this many attempts, which take about a second. */
const BLOCKING_ATTEMPTS = 7;

/**
 * The state of each message of one batch. `BatchRun` reports what the handler and the sink have done, and this class moves the
 * tasks to their next states, which `Task` describes. It never waits, and calls no endpoint.
 *
 * Invariants:
 * - A message that has passed a step does not enter it again, unless it has overtaken a failed message of its key.
 * - On an ordered route, no written message is finished before the failed ones in front of it are settled.
 * - The key of a message that is returned unfinished is never released, so no later batch of the assignment writes it.
 * - `haltAt` only decreases.
 */
export class TaskList {
  /** By index. Empty until `create`. */
  all: readonly Task[] = [];
  /** In order, with the parts of a split message in its place. `removeFinished` updates it. */
  unfinished: readonly Task[] = [];
  /** The finished messages that may be acknowledged ahead of the others, and have not been. */
  unreported: Task[] = [];
  /** By index. `undefined` if the route has no key. */
  keys: readonly (string | undefined)[] | undefined;
  /** By index, for the messages that have a key. */
  claims: readonly (KeyClaim | undefined)[] = [];
  /** No message from this index on starts, and once it is set nothing is retried. */
  haltAt = Number.POSITIVE_INFINITY;
  /** Set if a verdict ends the connection or the route. */
  ending: Ending | undefined;
  hasSendFailed = false;
  /** Increases when a failure changes which messages may start. Calls that were selected before that are skipped. */
  generation = 0;
  private readonly batch: MessageBatch;
  private readonly assignment: Assignment;
  private readonly wakeup: Wakeup;
  private readonly context: FlowContext;
  /** See `FailureCircumstances.hasCaller`. */
  private readonly hasCaller: boolean;
  /** `unfinished` has a task that must be replaced by its parts. */
  private hasSplit = false;

  /** Create the lists in the order of receipt. `wakeup` is woken when a key becomes free. */
  constructor(batch: MessageBatch, assignment: Assignment, wakeup: Wakeup, context: FlowContext) {
    this.batch = batch;
    this.assignment = assignment;
    this.wakeup = wakeup;
    this.context = context;
    this.hasCaller = context.injector?.isInjected(batch) ?? false;
    if (context.handler) this.joinKeyQueues();
  }

  /** Whether the order of keys allows one send of the whole batch. Ask in its turn, on a route without a handler. */
  get maySendWhole(): boolean {
    if (!keyReaderOf(this.context.plan)) return true;

    for (let index = 0; index < this.batch.length; index++) if (this.ticketAt(index)?.isBehind) return false;
    return this.assignment.keys.isEmpty && !this.sendsOnePerKey;
  }

  /** Whether the messages of one send could overtake each other in the sink. */
  get sendsOnePerKey(): boolean {
    const { pacer, plan } = this.context;
    return pacer.writesEachMessage && !plan.order.isKeptBySink;
  }

  /** Creates one task per message. Those with work from an earlier delivery skip the steps that they have passed. */
  create(earlierWork?: EarlierWork): void {
    const state = this.context.handler ? "new" : "ready";
    const tasks: Task[] = [];
    // Without a handler, the batch still has its turn now. A batch that was sent whole has not needed its keys.
    if (!this.context.handler) this.joinKeyQueues();

    for (let index = 0; index < this.batch.length; index++) {
      const task = new Task(index, this.keys?.[index], state);
      const work = earlierWork?.[index];
      if (work === "settled") this.finish(task, DEDUPLICATED as Success);
      else if (work) this.recordResults(task, work);
      tasks.push(task);
    }
    this.all = tasks;
    this.unfinished = tasks;
  }

  at(index: number): Task {
    return this.all[index]!;
  }

  ticketAt(index: number): Ticket | undefined {
    return this.context.plan.retry?.store ? this.batch.positions?.(index)?.ticket : undefined;
  }

  /** Finishes the tasks whose wait is over or that follow a postponed one, and removes all finished ones from `unfinished`. */
  removeFinished(now: number): void {
    if (this.hasSplit) this.unfinished = this.unfinished.flatMap((task) => task.parts ?? task);
    this.hasSplit = false;

    const blockedGroups = new Set<string | undefined>();
    for (const task of this.unfinished) {
      const group = this.orderGroupOf(task);
      const isReleased = task.state === "written" && task.index < this.haltAt && !blockedGroups.has(group);
      const isNackDue = task.state === "nack" && task.dueAt <= now;
      const isWaiting = task.state === "new" || task.state === "ready";

      if (isReleased || isNackDue) this.finish(task, task.outcome!);
      else if (isWaiting && this.ticketAt(task.index)?.isBehind) this.carryOut(task, undefined, POSTPONE);
      else if (task.state !== "finished") blockedGroups.add(group);
    }
    this.unfinished = this.unfinished.filter(({ state }) => state !== "finished");
  }

  /** Returns the milliseconds until the next retry or delayed nack, or `Infinity`. */
  msUntilRetry(now: number): number {
    let firstDueAt = Number.POSITIVE_INFINITY;
    for (const { dueAt } of this.unfinished) {
      if (dueAt > now) firstDueAt = Math.min(firstDueAt, dueAt);
    }
    return Math.ceil(firstDueAt - now);
  }

  /** The step that a task is in, or in which it has failed. */
  stepOf({ result }: Task): "handler" | "output" {
    return this.context.handler && !result ? "handler" : "output";
  }

  /** Records what the handler has returned. The output starts with a new count of attempts. */
  recordResults(task: Task, results: readonly Message[]): void {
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

  /**
   * Records that the handler has failed.
   * @param groupSize The number of messages that have failed with this one error.
   * @returns Whether the later messages of its key must wait.
   */
  recordHandlerError(task: Task, error: unknown, groupSize: number): boolean {
    const { clock, plan } = this.context;
    task.state = "new";
    this.fail(task, error, groupSize, clock.monotonic());

    if (!task.isSettled && plan.order.scope === "all") this.generation += 1;
    return !task.isSettled;
  }

  /** @param sent One outcome per task, or `undefined` if all were accepted. */
  recordSend(tasks: readonly Task[], sent: readonly SendOutcome[] | undefined): void {
    const outcomes = sent ?? new Array<SendOutcome>(tasks.length).fill(ACCEPTED as Success);

    // Give up if nothing was attempted. Outside a stop, only a sink that needs to be reopened does that.
    if (outcomes.every(isSkipped)) {
      if (this.assignment.isActive) this.ending ??= { route: "reconnect", error: coreErrors.SKIPPED_ALL({}) };
      this.haltAt = 0;
      return;
    }

    // Count first, so that the verdict on each failure reflects the successes after it in this send.
    for (const [at, outcome] of outcomes.entries()) {
      if (isWritten(outcome)) this.context.attempts.succeeded("output");
      else if (outcome.type === "failed" && !outcome.isSkipped) this.track(tasks[at]!);
    }
    this.applyOutcomes(tasks, outcomes);
  }

  /** Carries out a verdict, except for what must wait: `BatchRun` retries a message and writes its dead letter. */
  carryOut(task: Task, error: unknown, verdict: Verdict): void {
    const { message, route, isSaved } = verdict;
    task.error = error;
    task.verdict = verdict;

    if (route !== "continue") {
      const record = recordOf(this.batch, task.index);
      const { advice } = this.context.accounting;
      this.halt(task.index, { route, error: endingError(advice, this.stepOf(task), record, error) });
    }

    const outcome = { type: "failed", error, verdict } as const;
    if (message === "retry") return;
    if (message === "dead_letter" || isSaved) task.state = "letter";
    else if (route !== "continue") this.returnToSource(task, outcome);
    else if (!verdict.delayMs) this.finish(task, outcome);
    else {
      task.state = "nack";
      task.outcome = outcome;
    }
  }

  /** Finishes a task whose letter is written. After one in the letter file, the source still gets its reject or nack. */
  recordLetter(task: Task, outcome: Success): void {
    const { error, verdict } = task;
    if (!verdict?.isSaved) this.finish(task, outcome);
    else if (verdict.route === "continue") this.finish(task, { type: "failed", error, verdict });
    else this.returnToSource(task, { type: "failed", error, verdict });
  }

  /** Starts nothing from `index` on. A failure of the route outranks other endings, which may be its consequences. */
  halt(index: number, ending: Ending): void {
    this.haltAt = Math.min(this.haltAt, index);
    if (!this.ending || (ending.route === "fail" && this.ending.route !== "fail")) this.ending = ending;
  }

  /** Gives up on the unfinished messages. None gets the error of another, which could make a source discard it. */
  abandonUnfinished(): void {
    const { accounting, policy, stopping } = this.context;
    const verdict = verdictForUnfinished(policy, this.ending, stopping.aborted);

    for (const task of this.unfinished) {
      // Its own verdict only waits for the letter.
      if (task.state === "letter" && task.verdict?.isSaved && policy.losesAtStop) continue;

      if (verdict.message === "nack" && !verdict.isSaved) {
        task.failure?.abandoned();
        this.returnToSource(task, { type: "failed", error: undefined, verdict });
        continue;
      }

      // The source cannot deliver it again, so it becomes a dead letter, unless its sender gets an error reply.
      const error = coreErrors.NOT_DELIVERED({}, task.error === undefined ? {} : { cause: task.error });
      const isSaved = verdict.isSaved === true && !accounting.requests?.isFinal(this.batch.id(task.index), error);
      if (verdict.message === "dead_letter" || isSaved) this.carryOut(task, error, verdict);
      else this.returnToSource(task, { type: "failed", error, verdict: { ...verdict, isSaved } });
    }
  }

  /** Gives a task its outcome, and lets the next message of its key continue. */
  finish(task: Task, outcome: FinalOutcome): void {
    task.finish(outcome);
    if (task.parent) {
      this.finishPart(task.parent);
      return;
    }

    // A nack waits for the commit of the whole delivery, unless it is an error reply.
    const mayReportEarly =
      outcome.type !== "failed" || outcome.verdict.sendsErrorReply || outcome.verdict.message === "reject";
    if (mayReportEarly) this.unreported.push(task);

    this.markHandled(task);
    const claim = this.claims[task.index];
    if (claim) this.assignment.keys.finished(claim);
  }

  private joinKeyQueues(): void {
    const { assignment, batch, context, wakeup } = this;
    this.keys = keysOf(batch, context.plan);
    this.claims = this.keys?.map((key) => (key === undefined ? undefined : assignment.keys.add(key, wakeup))) ?? [];
  }

  private applyOutcomes(tasks: readonly Task[], outcomes: readonly SendOutcome[]): void {
    const now = this.context.clock.monotonic();
    const lastWritten = outcomes.findLastIndex(isWritten);
    // For each order group, a failed message of this send that is not settled. One that will be retried takes precedence.
    const blockers = new Map<string | undefined, Task>();
    const skipped: Task[] = [];
    let hasOutage = false;

    for (const [at, outcome] of outcomes.entries()) {
      const task = tasks[at]!;
      const group = this.orderGroupOf(task);
      task.missedTurn = false;

      if (outcome.type !== "failed") this.recordSuccess(task, outcome, blockers.get(group));
      else if (outcome.isSkipped) skipped.push(task);
      else {
        this.recordSendFailure(task, outcome, at < lastWritten, now);
        hasOutage ||= task.failure?.isOutage === true;

        const blocksGroup = group !== undefined && !task.isSettled;
        if (blocksGroup && blockers.get(group)?.state !== "ready") blockers.set(group, task);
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
      // Leave it `ready`, so that it is written again after the retry, which would otherwise take effect last.
      if (task.key !== undefined && overtaken.state === "ready") return;

      // Delay its ack, so that it is delivered again if the failed message goes back to the source.
      if (this.context.policy.afterNack === "redelivered") {
        task.state = "written";
        task.outcome = outcome;
        return;
      }
    }
    this.finish(task, outcome);
  }

  /** @param wasOvertaken The sink has written a later message of the same send, so it evidently works. */
  private recordSendFailure(task: Task, { error, groupSize }: SendFailure, wasOvertaken: boolean, now: number): void {
    const isFirstInLine = task.verdict ? task.blocksOutput : !wasOvertaken;
    this.fail(task, error, groupSize, now);

    task.blocksOutput = isFirstInLine && task.state === "ready" && this.suspectsSink(task);
    this.generation += 1;
    this.hasSendFailed = true;
  }

  /** Whether later messages would probably fail too. Letting them pass the failed one would then only reorder them. */
  private suspectsSink({ failure }: Task): boolean {
    const { plan, pacer } = this.context;
    if (pacer.writesEachMessage) return false;

    // The delays of `retry` are long, so later messages wait only while the route searches for the one that fails.
    const blockingAttempts = plan.retry ? 1 : BLOCKING_ATTEMPTS;
    return plan.input.input.changes || failure?.isOutage === true || (failure?.attempts ?? 0) < blockingAttempts;
  }

  /**
   * Asks for the verdict on a failure, and carries it out.
   * @param groupSize The number of messages that have failed with this one error.
   */
  private fail(task: Task, error: unknown, groupSize: number, now: number): void {
    // Ignore an aborted call or send. It says nothing about the message, which goes back unfinished.
    if (this.assignment.isAborted) return;

    const failure = this.track(task);
    const verdict = failure.failed(error, {
      isShared: groupSize > 1,
      hasCaller: this.hasCaller,
      hasRequester: this.context.accounting.requests?.isFinal(this.batch.id(task.index), error) === true,
    });
    task.dueAt = now + (verdict.delayMs ?? 0);
    this.carryOut(task, error, verdict);

    // Retry with half of the group, to find the message that has caused the failure.
    if (groupSize > 1 && failure.suspectsMessage) task.maxGroup = Math.ceil(groupSize / 2);
  }

  private track(task: Task): RetriedMessage {
    const { attempts } = this.context;
    task.failure ??= attempts.track(this.stepOf(task), recordOf(this.batch, task.index), this.ticketAt(task.index));
    return task.failure;
  }

  /** Like `finish`, but keeps the key blocked, and saves the handler's results in case this route gets the message again. */
  private returnToSource(task: Task, outcome: FinalOutcome): void {
    task.finish(outcome);
    task.isReturned = true;
    if (task.parent) {
      this.finishPart(task.parent);
      return;
    }

    const results = (task.parts ?? [task]).flatMap(({ result }) => result?.detach() ?? []);
    if (results.length > 0) this.context.finishedWork?.remember(this.batch, task.index, results);
  }

  /** Finishes a split message together with its last part. */
  private finishPart(parent: Task): void {
    const { parts = [] } = parent;
    parent.unfinishedParts -= 1;
    if (parent.unfinishedParts > 0) return;

    const outcome = combinedOutcome(parts);
    if (parts.some(({ isReturned }) => isReturned)) this.returnToSource(parent, outcome);
    else this.finish(parent, outcome);
  }

  private markHandled(task: Task): void {
    const claim = this.claims[task.index];
    if (claim && !task.isHandled) this.assignment.keys.handled(claim);
    task.isHandled = true;
  }

  /** Names the messages that wait for this one if it fails: all, those of its key, or none (`undefined`). */
  private orderGroupOf({ key }: Task): string | undefined {
    return this.context.plan.order.scope === "all" ? "all" : key;
  }
}

/** Whether the sink has taken the message. A filtered or dead-lettered one says nothing about the sink. */
export function isWritten({ type }: Outcome): boolean {
  return type === "accepted" || type === "replied" || type === "deduplicated";
}

function isSkipped(outcome: SendOutcome): boolean {
  return outcome.type === "failed" && outcome.isSkipped;
}
