import { EVERY_MS, type Reading, rowName, type Scenario, windowOf } from "./scenario.ts";
import { type Process, START, type World } from "../../../../scripts/testing/simulation/index.ts";

interface Totals {
  readonly n: number;
  readonly total: number;
}

const LETTER_CODES: Record<Reading["kind"], readonly unknown[]> = {
  valid: ["MQB_WINDOW_LATE"],
  invalid: ["MQB_WINDOW_INVALID_MESSAGE", "MQB_WINDOW_LATE"],
  "far future": ["MQB_WINDOW_FUTURE"],
};

/** The content of the target and of the dead letters, and what `window` promises about them. */
export class Invariants {
  private readonly world: World;
  private readonly scenario: Scenario;
  private readonly readings: readonly Reading[];
  private readonly target = new Map<string, Totals>();
  private readonly letters = new Set<Reading>();
  /** The rows that a replica has overwritten with older totals, after its claim had expired. */
  private readonly staleWriters = new Map<string, Process>();

  constructor(world: World, scenario: Scenario, readings: readonly Reading[]) {
    this.world = world;
    this.scenario = scenario;
    this.readings = readings;
  }

  written(process: Process, payload: string): void {
    const { world, scenario } = this;
    const { window_start, key, n, total } = JSON.parse(payload) as Totals & { window_start: string; key: string };
    const window = Date.parse(window_start) - START;
    const name = rowName(key, window);
    const before = this.target.get(name);
    process.log(`writes ${name} n=${n}`);
    this.target.set(name, { n, total });
    world.check(world.time >= window + EVERY_MS + scenario.graceMs, `${name} was sent early`);
    if (!before) return;

    world.check(scenario.target === "upsert" || before.total === total, `two different rows were appended for ${name}`);
    world.reached.add(n > before.n ? "correction" : n < before.n ? "stale write" : "repeated row");
    if (n < before.n) this.staleWriters.set(name, process);
    else this.staleWriters.delete(name);
  }

  hasWrittenStale(process: Process): boolean {
    return this.staleWriters.values().some((writer) => writer === process);
  }

  deadLettered(process: Process, payload: string, code: string | undefined): void {
    const reading = this.readings[(JSON.parse(payload) as { id: number }).id];
    this.world.check(reading !== undefined, `a row is a dead letter: ${payload}`);
    if (!reading) return;

    process.log(`writes the letter #${reading.id} ${code}`);
    this.letters.add(reading);
    this.world.check(LETTER_CODES[reading.kind].includes(code), `#${reading.id} is ${reading.kind}, but got ${code}`);
    this.world.reached.add(`${reading.kind === "valid" ? "late" : reading.kind} letter`);
  }

  /**
   * Checks that the target has the totals of exactly those messages that are no dead letters.
   * @param isFinal `keep` has passed. Until then, a stale write may remain if its process has ended before it could tell the store.
   */
  checkTotals(isFinal: boolean): void {
    const counted = this.readings.filter((reading) => !this.letters.has(reading));
    const rows = Map.groupBy(counted, (reading) => rowName(reading.key, windowOf(reading)));

    for (const name of new Set([...rows.keys(), ...this.target.keys()])) {
      if (!isFinal && this.staleWriters.get(name)?.isDead) continue;
      const readings = rows.get(name) ?? [];
      const expected = { n: readings.length, total: readings.reduce((sum, { value }) => sum + value, 0) };
      const [has, needs] = [JSON.stringify(this.target.get(name)), JSON.stringify(expected)];
      this.world.check(has === needs, `${name} is ${has}, not ${needs} of #${readings.map(({ id }) => id).join(" #")}`);
    }
  }

  /** Checks that each late message has reached the source after its row could close. */
  checkLateLetters(): void {
    const { source, replicas, graceMs, keepMs, drainsFrom } = this.scenario;
    // A count cannot tell which messages another replica holds, and without a probe nothing shows a backlog.
    const slackMs = source === "blind queue" ? 6000 : source === "counted queue" && replicas > 1 ? 2000 : 0;

    for (const late of this.letters) {
      if (late.kind !== "valid") continue;
      const changes = this.readings
        .filter((other) => other.id < late.id && other.key === late.key && windowOf(other) === windowOf(late))
        .filter((other) => !this.letters.has(other) && drainsFrom === Infinity);
      const openUntil =
        Math.max(windowOf(late) + EVERY_MS, ...changes.map(({ arrival }) => arrival)) + graceMs + keepMs;
      this.world.check(
        late.arrival + slackMs >= openUntil,
        `#${late.id} of ${rowName(late.key, windowOf(late))} is late, but arrived at ${late.arrival} ms, before ${openUntil} ms`,
      );
    }
  }
}
