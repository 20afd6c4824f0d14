import type { Process, World } from "../../../../scripts/testing/simulation/index.ts";
import { MEMORY_MS, type Payload, type Scenario, type Stage, type Version } from "./scenario.ts";
import type { Row } from "./table.ts";

/** Without a fault, the polls and latencies of a route take less than this. It is well below a stored delay. */
const SLACK_MS = 5000;

/** What has happened to one result of a message. */
interface Part {
  writes: number;
  letters: number;
  /** One of the exceptions of `checkOnce` applies. */
  mayRepeat: boolean;
}

/** What has happened to one message. */
interface History {
  readonly version: Version;
  /** The messages of its key that arrived before it. */
  readonly earlier: readonly History[];
  readonly parts: readonly Part[];
  /** Its own failures. */
  failures: number;
  /** Those of them that the route must count. See `failed`. */
  attempts: number;
  /** The overloads that the route may count, because the target has accepted another message since the previous failure. */
  overloads: number;
  /** The shortest and the longest delay that the latest failure allows have passed at these times. */
  notBefore: number;
  dueAt: number;
  /** The time of its latest write or dead letter. */
  finishedAt: number;
}

/** The content of the target and of the dead letters, and what `retry` promises about them. */
export class Invariants {
  /** When a message has last failed in each process. */
  readonly failedAt = new Map<Process, number>();
  private readonly world: World;
  private readonly scenario: Scenario;
  private readonly maxAttempts: number;
  /** A queue keeps the order only with one reader. */
  private readonly keepsOrder: boolean;
  private readonly histories: History[] = [];
  /** The latest write of each key. */
  private readonly target = new Map<string, Required<Payload>>();
  private hasFault = false;
  /** Until then, a message may wait in memory, which holds back acknowledgments and can stop the reading. */
  private busyUntil = 0;

  constructor(world: World, scenario: Scenario, versions: readonly Version[]) {
    this.world = world;
    this.scenario = scenario;
    this.maxAttempts = scenario.maxAttempts ?? scenario.delaysMs.length + 1;
    this.keepsOrder = scenario.source === "log" || scenario.replicas === 1;

    for (const version of versions) {
      const { key, parts } = version;
      this.histories.push({
        version,
        earlier: this.histories.filter((other) => key !== undefined && other.version.key === key),
        parts: Array.from({ length: parts }, () => ({ writes: 0, letters: 0, mayRepeat: false })),
        failures: 0,
        attempts: 0,
        overloads: 0,
        notBefore: 0,
        dueAt: version.arrival,
        finishedAt: 0,
      });
    }
  }

  /** No fault has happened, and the source gives each key to one reader. */
  get isCalm(): boolean {
    return !this.hasFault && (this.keepsOrder || this.scenario.key === "none");
  }

  /** From now on, messages may be repeated, delayed or tried early. */
  faulted(): void {
    this.hasFault = true;
  }

  /** Records that a stage has got a message, and returns how the message fails there, if it does. */
  attempt(stage: Stage, { id, part = 0 }: Payload): "invalid" | "transient" | undefined {
    const { version, notBefore, failures, attempts } = this.histories[id]!;
    // The other results of a message do not wait for the one that fails.
    if (stage === "target" && version.stage === "target" && part !== version.failingPart) return undefined;

    this.checkIfCalm(
      this.world.time >= notBefore,
      `#${id} reaches the ${stage} before its delay ends at ${notBefore} ms`,
    );
    if (stage !== version.stage) return undefined;

    const isExhausted = this.scenario.hasDeadLetter && attempts >= this.maxAttempts;
    this.checkIfCalm(!isExhausted, `#${id} gets more than ${this.maxAttempts} attempts`);
    if (failures >= version.failures) return undefined;
    return version.isInvalid ? "invalid" : "transient";
  }

  /**
   * Records a failure that a message has not shared with others.
   *
   * Two kinds need not count as an attempt, so the message may be tried again sooner, and more often than `max_attempts`:
   * - An earlier message of its key is unfinished. If that one is stored, this one follows without its count.
   * - `isBehindFailure`: a lookup has failed for an earlier message of the same request, and repeats this one together with that.
   */
  failed(process: Process, { id }: Payload, isBehindFailure = false): void {
    const { world, scenario } = this;
    const history = this.histories[id]!;
    const { version, parts } = history;
    process.log(`fails #${id} in the ${version.stage}`);
    history.failures += 1;
    this.failedAt.set(process, world.time);
    for (const part of parts) part.mayRepeat ||= isDone(part);

    if (version.isInvalid) {
      // Without dead letters, it is dropped.
      if (!scenario.hasDeadLetter) for (const part of this.failingParts(history)) part.letters += 1;
      history.finishedAt = world.time;
      return;
    }

    const counts = !isBehindFailure && history.earlier.every(isSettled);
    if (counts) history.attempts += 1;
    const last = scenario.delaysMs.length;
    const delays = scenario.delaysMs.slice(Math.min(Math.max(history.attempts, 1), last) - 1, history.failures);
    if (counts) history.notBefore = world.time + Math.min(...delays);
    history.dueAt = world.time + Math.max(...delays);
    for (const ms of delays) if (ms <= MEMORY_MS) this.busyUntil = Math.max(this.busyUntil, world.time + ms);
  }

  /** A row's due time binds the route too, even if `failed` could not tell that its failure counts. */
  stored(rows: readonly Row[]): void {
    for (const { id, dueAt } of rows) {
      const history = this.histories[id]!;
      history.notBefore = Math.max(history.notBefore, dueAt);
    }
  }

  /** Records an overload of a target that has accepted another message since this one last failed there. */
  overloadedBesideSuccess({ id }: Payload): void {
    this.histories[id]!.overloads += 1;
  }

  /**
   * Checks the order of a key, with one exception: a `bulk` sink can write a message in the same send in which an earlier one of its
   * key has failed. The route then writes it again.
   * @param failedKeys The keys of the earlier messages of this send that have failed.
   */
  written(process: Process, { id, part = 0 }: Payload, failedKeys: ReadonlySet<string | undefined>): void {
    const { world, scenario } = this;
    const history = this.histories[id]!;
    const { version, earlier, parts, failures } = history;
    const hasOvertaken = version.key !== undefined && failedKeys.has(version.key) && scenario.sink === "bulk";
    process.log(`writes #${id}.${part}`);

    if (version.key !== undefined) {
      const isInOrder = earlier.every(isFinished) && parts.slice(0, part).every(isDone);
      this.checkIfCalm(isInOrder || hasOvertaken, `#${id}.${part} overtakes an earlier message of ${version.key}`);
      if (hasOvertaken) world.reached.add("overtaking write");
      if (id < (this.target.get(version.key)?.id ?? 0) && !this.isCalm) world.reached.add("repeated sequence");
      this.target.set(version.key, { id, part });
    }
    if (failures > 0) world.reached.add("success after a failure");

    this.checkOnce(history, part, hasOvertaken || (scenario.upserts && failedKeys.size > 0));
    parts[part]!.writes += 1;
  }

  deadLettered(process: Process, { id, part }: Payload): void {
    const { world, maxAttempts } = this;
    const history = this.histories[id]!;
    const { version, earlier, parts, failures, overloads } = history;
    process.log(`writes the letter #${id}`);
    world.reached.add(version.isInvalid ? "invalid letter" : "exhausted letter");

    // No fault excuses an early letter, so an outage makes none.
    const isDue = version.isInvalid || failures + overloads >= maxAttempts;
    world.check(isDue, `#${id} is a dead letter after ${failures} of ${maxAttempts} attempts`);

    for (const index of part === undefined ? parts.keys() : [part]) {
      this.checkOnce(history, index, !earlier.every(isSettled));
      parts[index]!.letters += 1;
    }
  }

  /**
   * Checks that the route keeps up while messages wait in the store.
   * @param unacked The number of messages that the source still has.
   */
  checkProgress(unacked: number, rows: readonly Row[]): void {
    const { world, histories } = this;
    const overdue = world.time - SLACK_MS;
    if (!this.isCalm || this.busyUntil > overdue) return;

    const recent = histories.filter(({ version: { arrival } }) => arrival > overdue && arrival <= world.time).length;
    world.check(unacked <= recent, `the source has ${unacked} messages, of which only ${recent} are recent`);
    if (unacked === 0 && rows.length > 0) world.reached.add("empty source while messages wait");

    for (const history of histories) {
      const { version, earlier, dueAt } = history;
      if (isFinished(history) || !earlier.every(isFinished)) continue;
      const readyAt = Math.max(dueAt, ...earlier.map(({ finishedAt }) => finishedAt));
      world.check(readyAt > overdue, `#${version.id} has been ready since ${readyAt} ms`);
    }
  }

  /** Whether a row stays for good: the first one of its key always fails, and there are no dead letters. */
  isKept(row: Row, rows: readonly Row[]): boolean {
    const head = rows.find(({ key }) => key === row.key)!;
    const { failures, isInvalid } = this.histories[head.id]!.version;
    return !this.scenario.hasDeadLetter && failures === Infinity && !isInvalid;
  }

  /**
   * Checks that each key is at its newest version, or will be when its rows are finished. Call it whenever the source is empty and
   * nothing is in flight, because a later version would hide a wrong one.
   */
  checkNewest(rows: readonly Row[]): void {
    const { world, histories, target } = this;
    if (!this.keepsOrder) return;

    for (const { version, parts } of histories) {
      const { id, key, arrival } = version;
      if (key === undefined || arrival >= world.time) continue;

      const row = rows.findLast((one) => one.key === key);
      const part = parts.findLastIndex(({ writes, letters }) => writes > 0 && letters === 0);
      if (row) world.check(row.id >= id, `the last row of ${key} is #${row.id}, and not #${id}`);
      if (row || part < 0) continue;

      const last = target.get(key)!;
      const isNewest = last.id > id || (last.id === id && last.part >= part);
      world.check(isNewest, `${key} ends at #${last.id}.${last.part}, and not at #${id}.${part}`);
    }
  }

  /** Checks that nothing is lost. @param rows Those that stay for good. */
  checkEnd(rows: readonly Row[]): void {
    if (rows.length > 0) this.world.reached.add("kept message");
    for (const { version } of this.histories) this.checkSafe(version.id, rows, "is lost");
    this.checkNewest(rows);
  }

  /** Checks that a message is finished or stored. */
  checkSafe(id: number, rows: readonly Row[], otherwise: string): void {
    this.world.check(isFinished(this.histories[id]!) || rows.some((row) => row.id === id), `#${id} ${otherwise}`);
  }

  /**
   * Checks that a result succeeds or becomes a dead letter once. There are three exceptions:
   * - Another result of its message fails, because a stored message runs the handler again.
   * - `isAhead`: an earlier message of its key was unfinished, and it follows that one.
   * - `isAhead`: a sink that upserts has written it after a failure in the same send. Core repeats all of those, whatever their keys.
   */
  private checkOnce(history: History, index: number, isAhead: boolean): void {
    const part = history.parts[index]!;
    this.checkIfCalm(!isDone(part) || part.mayRepeat, `#${history.version.id}.${index} is repeated`);
    const isSiblingFailing =
      history.failures > 0 && this.failingParts(history).some((one) => one !== part && !isDone(one));
    part.mayRepeat = isAhead || (history.version.stage === "target" && isSiblingFailing);
    history.finishedAt = this.world.time;
  }

  private failingParts({ version, parts }: History): readonly Part[] {
    return version.stage === "target" ? [parts[version.failingPart]!] : parts;
  }

  private checkIfCalm(holds: boolean, violation: string): void {
    this.world.check(holds || !this.isCalm, violation);
  }
}

function isDone({ writes, letters }: Part): boolean {
  return writes + letters > 0;
}

function isFinished({ parts }: History): boolean {
  return parts.every(isDone);
}

/** Whether it is finished, and will not be repeated without a fault. */
function isSettled(history: History): boolean {
  return isFinished(history) && !history.parts.some(({ mayRepeat }) => mayRepeat);
}
