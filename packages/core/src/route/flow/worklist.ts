import type { RouteOrder } from "../../config/order.ts";
import type { Verdict } from "../../contract/failures.ts";
import type { Message } from "../../message/message.ts";
import type { RetriedMessage } from "../failure/attempts.ts";
import type { FinalOutcome } from "./dispositions.ts";

/**
 * One message on its way through the handler and the output.
 *
 * new → handling → ready → finished. Without a handler it starts as `ready`.
 * - After a failure that is retried, it is `new` or `ready` again, with a `dueAt`.
 * - `letter`: it waits to be dead-lettered.
 * - `nack`: it waits for the delay of its verdict, and then goes back to the source.
 * - `written`: on an ordered route, the sink has accepted it behind a failed message. Its ack waits until that one is settled.
 *
 * If the handler returns several messages, the task is `split`. Each result is then a task of its own that starts as `ready`,
 * so that it is retried or dead-lettered without the others. The split task is finished together with its last part.
 */
export class Task {
  /** Its index in the received batch. */
  readonly index: number;
  /** `undefined` if the message is independent of all others. */
  readonly key: string | undefined;
  state: "new" | "handling" | "ready" | "split" | "letter" | "nack" | "written" | "finished";
  /** What the handler returned. It is kept until it is published, so that a retry of the output does not call it again. */
  result: Message | undefined;
  /** Set in the states `written` and `finished`. */
  outcome: FinalOutcome | undefined;
  /** Set from its first failure until the message has passed that step. */
  failure: RetriedMessage | undefined;
  /** Its latest error, and what was decided about it. */
  error: unknown;
  verdict: Verdict | undefined;
  /** The monotonic time before which nothing is done with it. */
  dueAt = 0;
  /** It is handled or sent with at most this many messages, to find the one that fails a whole call or write. */
  maxGroup = Number.POSITIVE_INFINITY;
  /** Later messages wait for it although the route keeps no order, because the sink probably fails for all of them. */
  blocksOutput = false;
  /** The sink skipped it in its latest send, because the messages before it had met an outage. */
  missedTurn = false;
  /** It needs no further call, so the next message of its key may be handled. */
  isHandled = false;
  /** It goes back to the source unfinished, so its key is never released. */
  isReturned = false;
  /** Set from the state `split` on. */
  parts: readonly Task[] | undefined;
  unfinishedParts = 0;
  /** Set for one of several results. */
  parent: Task | undefined;
  /** Its index among the results. */
  part = 0;

  constructor(index: number, key: string | undefined, state: "new" | "ready") {
    this.index = index;
    this.key = key;
    this.state = state;
  }

  /** Whether later messages need not wait for it. */
  get isSettled(): boolean {
    return this.state === "finished" && !this.isReturned;
  }

  finish(outcome: FinalOutcome): void {
    this.state = "finished";
    this.outcome = outcome;
    this.failure?.settled();
  }

  split(results: readonly Message[]): void {
    this.state = "split";
    this.unfinishedParts = results.length;
    this.parts = results.map((result, part) =>
      Object.assign(new Task(this.index, this.key, "ready"), { result, part, parent: this }),
    );
  }
}

/** Outcomes from best to worst. A part that must be sent again outranks a rejected one, which would get its message acked. */
const PRECEDENCE = [
  "filtered",
  "deduplicated",
  "accepted",
  "replied",
  "dead_lettered",
  "reject",
  "return",
  "drop",
  "postpone",
  "skipped",
  "nack",
];

/** Returns the outcome of a message whose parts are all finished: the worst one. The first part wins a tie. */
export function combinedOutcome(parts: readonly Task[]): FinalOutcome {
  return parts
    .flatMap(({ outcome }) => outcome ?? [])
    .reduce((worst, next) => (rankOf(next) > rankOf(worst) ? next : worst));
}

function rankOf(outcome: FinalOutcome): number {
  if (outcome.type !== "failed") return PRECEDENCE.indexOf(outcome.type);
  return PRECEDENCE.indexOf(outcome.error === undefined ? "skipped" : outcome.verdict.message);
}

/** The rules for choosing the next messages of a batch. */
export interface Selection {
  readonly scope: RouteOrder["scope"];
  readonly limit: number;
  /** Whether the message can start now, apart from the order within its batch. */
  isDue(task: Task): boolean;
}

/** Chooses the messages for the handler from the unfinished ones. A message that cannot start holds back the rest of its key. */
export function selectCalls(tasks: readonly Task[], { scope, limit, isDue }: Selection): Task[] {
  const selected: Task[] = [];
  const blockedKeys = new Set<string | undefined>();

  for (const task of tasks) {
    if (selected.length >= Math.min(limit, selected[0]?.maxGroup ?? limit) || task.blocksOutput) break;
    // On an ordered route, a retry runs without its successors, which would overtake it if it failed again.
    if (scope === "all" && selected[0]?.failure && !task.failure) break;
    if (task.key !== undefined && blockedKeys.has(task.key)) continue;

    // A result that waits to be written does not keep the next message of its key from the handler.
    const isAwaitingWrite = task.state === "ready" && !task.failure;
    if (isAwaitingWrite) continue;

    const hasFailed = task.failure !== undefined || (task.state !== "new" && task.state !== "handling");
    if (task.state === "new" && isDue(task)) selected.push(task);
    else if (scope === "all" && hasFailed) break;
    else blockedKeys.add(task.key);
  }
  return selected;
}

export interface SendSelection extends Selection {
  /** The sink writes the messages of one send concurrently, so they must have different keys. */
  readonly onePerKey: boolean;
  /** Whether the handler will soon have a result for the message. Results keep the order of the input. */
  isExpected(task: Task): boolean;
}

/** Chooses the messages for one send from the unfinished ones. */
export function selectSends(tasks: readonly Task[], selection: SendSelection): Task[] {
  const { scope, onePerKey, isDue, isExpected } = selection;
  const selected: Task[] = [];
  const blockedKeys = new Set<string | undefined>();
  let { limit } = selection;

  for (const task of tasks) {
    if (scope === "key" && task.key !== undefined && blockedKeys.has(task.key)) continue;

    if (task.state !== "ready" || !isDue(task)) {
      if (scope === "all" || task.blocksOutput || isExpected(task)) break;
      blockedKeys.add(task.key);
      continue;
    }

    // Send a retry without its successors, because a sink may write the rest of a batch after a failure.
    if (scope !== "none" && selected.at(-1)?.failure && !task.failure) break;
    limit = Math.min(limit, task.maxGroup);
    if (selected.length >= limit) break;

    selected.push(task);
    if (onePerKey) blockedKeys.add(task.key);
  }
  return selected;
}

/** Makes the messages that have met an outage, and those that the sink has skipped for it, wait for the same backoff. */
export function pauseForOutage(tasks: readonly Task[], skipped: readonly Task[]): void {
  const failed = tasks.filter(waitsForSink);
  const dueAt = failed.reduce((latest, task) => Math.max(latest, task.dueAt), 0);

  for (const task of skipped) task.missedTurn = true;
  for (const task of [...failed, ...skipped]) task.dueAt = dueAt;
}

/**
 * Returns the messages that must wait until those that the sink has skipped have been tried.
 *
 * A few records that always get HTTP 504 look like an outage, and would otherwise keep the sink from ever trying those behind
 * them. The oldest one does not wait, because its failures set the backoff.
 */
export function yieldingToSkipped(tasks: readonly Task[]): ReadonlySet<Task> {
  if (!tasks.some(({ missedTurn }) => missedTurn)) return new Set();

  const [, ...younger] = tasks.filter(waitsForSink);
  return new Set(younger.filter(({ missedTurn }) => !missedTurn));
}

function waitsForSink({ state, failure }: Task): boolean {
  return state === "ready" && failure?.isOutage === true;
}
