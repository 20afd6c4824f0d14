import { hasKey, isOrdered, keyOf, MESSAGES, predecessorOf, type Scenario } from "./scenario.ts";
import type { SourceObserver } from "./source.ts";

const FIRST_BACKOFF_MS = 20;
/** After this many dead letters or nacks in a row, the route may hold a message beyond `max_attempts`. */
const BROKEN_TARGET = 100;

/** Message 7 has the payload `7`, and the handler's results for it are `7.0`, `7.1` and so on. */
export function messageOf(payload: string): number {
  return Number.parseInt(payload, 10);
}

/**
 * Observes the fakes and checks the rules of docs/routes/failures.md. It records violations instead of throwing, because the
 * route would take an exception for a failure of the endpoint.
 */
export class Invariants implements SourceObserver {
  readonly violations: string[] = [];
  readonly trace: string[] = [];
  private readonly scenario: Scenario;
  private readonly now: () => number;
  private readonly received = new Set<number>();
  /** The payloads that the handler and the sink have accepted, in order. */
  private readonly accepted = { handler: [] as string[], sink: [] as string[] };
  private readonly letters = new Set<string>();
  /** The messages of the running calls. */
  private readonly calls = new Set<readonly number[]>();
  private readonly foundInvalid = new Set<number>();
  /** The times at which each message has failed by itself since its latest delivery. */
  private readonly attempts = new Map<number, number[]>();
  /** How often a message has reached `max_attempts`. */
  private exhaustions = 0;
  /** A message that the current connection has nacked before `max_attempts`. */
  private nackedEarly: number | undefined;

  constructor(scenario: Scenario, now: () => number) {
    this.scenario = scenario;
    this.now = now;
  }

  log(event: string): void {
    this.trace.push(`${Math.round(this.now())} ms: ${event}`);
  }

  check(holds: boolean, rule: string): void {
    if (holds) return;
    this.violations.push(rule);
    this.log(`VIOLATED: ${rule}`);
  }

  opened(): void {
    this.log("open");
    this.nackedEarly = undefined;
  }

  reading(): void {
    // A route that stops, fails or reconnects reads no more.
    this.check(this.nackedEarly === undefined, `message ${this.nackedEarly} was nacked before max_attempts`);
    this.nackedEarly = undefined;
  }

  delivered(numbers: readonly number[]): void {
    this.log(`receive ${numbers.join(" ")}`);
    for (const number of numbers) {
      this.received.add(number);
      this.attempts.set(number, []);
    }
  }

  acked(number: number): void {
    this.log(`ack ${number}`);
    this.check(this.mayBeAcked(number), `message ${number} was acked, but is stored nowhere`);

    // The redelivery of the earlier message would replace this one.
    const isWritten = this.accepted.sink.some((payload) => messageOf(payload) === number);
    const earlier = predecessorOf(number, this.scenario);
    if (!isWritten || !isOrdered(this.scenario) || this.scenario.source === "lossy" || earlier === undefined) return;
    this.check(this.mayBeAcked(earlier), `message ${number} was acked before the earlier one of its key`);
  }

  nacked(number: number): void {
    this.log(`nack ${number}`);
    const { source, route } = this.scenario;
    if (source === "queue" && this.attemptsOf(number).length < route.max_attempts) this.nackedEarly = number;
  }

  /** Returns the function to call when the call has ended. */
  called(numbers: readonly number[]): () => void {
    const { scenario, calls } = this;
    this.log(`call ${numbers.join(" ")}`);
    this.check(calls.size < scenario.route.concurrency, "too many calls have overlapped");

    const busyKeys = new Set([...calls].flat().map((number) => keyOf(number, scenario)));
    for (const number of hasKey(scenario) ? numbers : []) {
      const key = keyOf(number, scenario);
      this.check(key === undefined || !busyKeys.has(key), `two calls of key ${key} have overlapped`);

      const earlier = predecessorOf(number, scenario);
      if (earlier === undefined || numbers.includes(earlier) || scenario.source === "lossy") continue;
      const isDone = this.accepted.handler.includes(String(earlier)) || this.mayBeAcked(earlier);
      this.check(isDone, `message ${number} was handled before the earlier one of its key`);
    }

    calls.add(numbers);
    return () => calls.delete(numbers);
  }

  /** The calls of a route that has ended do not count against the next one. */
  forgetCalls(): void {
    this.calls.clear();
  }

  /** Call it when a slow call ends that nothing but its own key had to wait for. */
  checkOthersHandled(slow: number): void {
    const { scenario } = this;
    const slowKey = hasKey(scenario) ? keyOf(slow, scenario) : undefined;

    for (let number = 0; number < MESSAGES; number++) {
      const mayWait = number === slow || (slowKey !== undefined && keyOf(number, scenario) === slowKey);
      this.check(mayWait || this.accepted.handler.includes(String(number)), `message ${number} waited for a slow call`);
    }
  }

  succeeded(step: "handler" | "sink", payload: string): void {
    this.log(`the ${step} accepts ${payload}`);
    this.accepted[step].push(payload);
  }

  rejected(payload: string): void {
    this.log(`${payload} is invalid`);
    this.foundInvalid.add(messageOf(payload));
  }

  /** A message has failed transiently, in a call of its own or with an error of its own. */
  failedAlone(payload: string): void {
    this.log(`${payload} fails`);
    const { source, hasDeadLetter, route, retry } = this.scenario;
    const times = this.attemptsOf(messageOf(payload));
    const backoffMs = retry
      ? (retry.delaysMs[times.length - 1] ?? retry.delaysMs.at(-1)!)
      : Math.min(10_000, FIRST_BACKOFF_MS * 2 ** (times.length - 1));
    this.check(times.length === 0 || this.now() - times.at(-1)! >= backoffMs - 1, `${payload} had no backoff`);

    times.push(this.now());
    if (times.length === route.max_attempts) this.exhaustions += 1;

    const isRetriedInPlace = !hasDeadLetter && (source === "log" || (source === "queue" && isOrdered(this.scenario)));
    const mayBeHeld = isRetriedInPlace || this.exhaustions > BROKEN_TARGET;
    this.check(times.length <= route.max_attempts || mayBeHeld, `${payload} was retried after max_attempts`);
  }

  deadLettered(payload: string): void {
    this.log(`dead letter ${payload}`);
    this.letters.add(payload);
    if (this.scenario.source === "lossy") return;

    const number = messageOf(payload);
    const isExhausted = this.attemptsOf(number).length >= this.scenario.route.max_attempts;
    this.check(this.foundInvalid.has(number) || isExhausted, `${payload} became a dead letter before max_attempts`);
  }

  /** Call it after the first route, if that ran without an interruption. */
  checkNoRepeats(): void {
    if (isOrdered(this.scenario)) return;

    for (const [step, payloads] of Object.entries(this.accepted)) {
      // A message that goes back to its queue passes the handler again, and so do its other results.
      const ofOthers = payloads.filter((payload) => !this.scenario.victims.includes(messageOf(payload)));
      this.check(new Set(ofOthers).size === ofOthers.length, `the ${step} has repeated a success`);
    }
  }

  /** Call it when the repaired route has drained the source. */
  checkEnd(): void {
    const { source } = this.scenario;
    for (const number of this.received) {
      this.check(this.mayBeAcked(number), `message ${number} was dropped without on_error: drop`);
    }
    if (source === "lossy" || !isOrdered(this.scenario)) return;

    const keyOfPayload = (payload: string) => keyOf(messageOf(payload), this.scenario);
    for (const key of new Set(this.accepted.sink.map(keyOfPayload).filter((key) => key !== undefined))) {
      const versions = this.accepted.sink.filter((payload) => keyOfPayload(payload) === key).map(Number);
      const last = versions.at(-1);
      this.check(last === Math.max(...versions), `key ${key} ends at the old version ${last}`);
    }
  }

  private attemptsOf(number: number): number[] {
    return this.attempts.get(number) ?? [];
  }

  private mayBeAcked(number: number): boolean {
    const { source, hasDeadLetter, lettersFail, route } = this.scenario;
    // Such a message has nowhere to stay.
    if (source === "lossy" && lettersFail) return true;

    const dropsInvalid = !hasDeadLetter && route.on_error === "drop";
    return this.isStored(number) || (dropsInvalid && this.foundInvalid.has(number));
  }

  /** Whether the message, or each of its results, is in the sink or among the dead letters. */
  private isStored(number: number): boolean {
    const has = (payload: string) => this.accepted.sink.includes(payload) || this.letters.has(payload);
    return has(String(number)) || resultsOf(number, this.scenario).every(has);
  }
}

export function resultsOf(number: number, { resultsPerMessage }: Scenario): string[] {
  return Array.from({ length: resultsPerMessage }, (_, part) => `${number}.${part}`);
}
