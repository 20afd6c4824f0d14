import { setTimeout as sleep } from "node:timers/promises";
import { eventually, integer, pick, type Random, randomFrom, TempDir } from "@mqb/testkit";
import type { Contents } from "../databases/database.ts";
import { type Finding, type RunResult, transcriptLine } from "../fuzz-run.ts";
import { causeOf, errorIn, MirrorProcess } from "../mirror-process.ts";
import { compareContents } from "../oracle.ts";
import type { Source, Target } from "./endpoints.ts";
import { findLeaks, type Stored } from "./leaks.ts";
import { mongoSource, mongoTarget } from "./mongodb.ts";
import {
  applySteps,
  choosePlan,
  hiddenColumns,
  type Plan,
  type Step,
  type StepSource,
  type StepTarget,
} from "./plan.ts";
import { type Row, RowWorkload } from "./rows.ts";
import { sqlSource, sqlTarget } from "./sql.ts";
import { createTopic, type Topic } from "./topic.ts";

const ROUNDS = 2;
const CHANGES_PER_ROUND = 40;
/** How long the workload waits for running copies to catch up. It continues afterwards in any case. */
const CATCH_UP_MS = 15_000;
const POLL_MS = 200;
const HANG_MS = 180_000;

export interface StepsOptions {
  readonly seed: number;
  readonly source: StepSource;
  readonly target: StepTarget;
  /** The number of rounds after the first copy. Default: 2. */
  readonly rounds?: number | undefined;
  /** Whether copies also run during the workload, and are stopped or killed. Default: true. */
  readonly hasFaults?: boolean | undefined;
  /** Ends the run early; it then cleans up and rejects. */
  readonly signal?: AbortSignal | undefined;
}

interface Setup {
  readonly options: StepsOptions;
  readonly plan: Plan;
  readonly source: Source;
  readonly target: Target;
  readonly topic: Topic | undefined;
  readonly home: string;
  readonly record: (text: string) => void;
}

/** Copies a changing table through random steps. The target must equal those steps applied to the source's rows. */
export async function fuzzSteps(options: StepsOptions): Promise<RunResult> {
  const plan = choosePlan(randomFrom(options.seed ^ 0x5555_5555), options.source, options.target);
  const transcript: string[] = [];
  const record = (text: string): void => void transcript.push(transcriptLine(text));

  await using home = await TempDir.create();
  await using source = await (options.source === "mongodb"
    ? mongoSource(plan, record)
    : sqlSource(options.source, plan, record));
  await using target = await (options.target === "mongodb"
    ? mongoTarget(plan)
    : sqlTarget(options.target, plan, source.schema));
  await using topic = plan.topology.endsWith("kafka") ? await createTopic() : undefined;
  await using run = new StepsRun({ options, plan, source, target, topic, home: home.path, record });

  const findings = await run.execute();
  return { ...options, mode: "steps", hasUnstorableValue: false, findings, transcript };
}

/**
 * A run has one copy, or two with a topic between them. After the first copy, each round changes the source, in some rounds
 * while the copies run and are signaled, and ends by draining each copy in turn. The first finding ends the run. The
 * search for hidden values also follows a stop, because they may have been sent before it.
 */
class StepsRun implements AsyncDisposable {
  private readonly setup: Setup;
  private readonly random: Random;
  private readonly workload: RowWorkload;
  private readonly findings: Finding[] = [];
  private readonly processes: MirrorProcess[] = [];
  private hasKilled = false;

  constructor(setup: Setup) {
    this.setup = setup;
    this.random = randomFrom(~setup.options.seed);
    this.workload = new RowWorkload(setup.source, setup.plan, randomFrom(setup.options.seed));
  }

  async execute(): Promise<Finding[]> {
    const { options, plan, target, topic } = this.setup;
    const { rounds = ROUNDS, hasFaults = true } = options;
    try {
      await this.workload.fill();
      for (let round = 0; round <= rounds && this.findings.length === 0; round++) {
        if (this.random() < 0.3 && hasFaults) await this.changeWhileRunning();
        else if (round > 0) await this.change(CHANGES_PER_ROUND);

        if (this.findings.length === 0) await this.drainAndCompare();
        this.search(plan.steps, await target.dump());
      }
      if (topic) this.search(plan.steps.slice(0, plan.earlySteps), await topic.dump());
    } catch (error) {
      options.signal?.throwIfAborted();
      this.findings.push({ kind: "error", detail: (error as Error).stack ?? String(error) });
    }
    return this.findings;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.processes) await process[Symbol.asyncDispose]();
  }

  private async change(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.workload.step();
  }

  private async changeWhileRunning(): Promise<void> {
    const running = this.copies().map((args) => this.start([...args, "--follow"]));
    await this.change(CHANGES_PER_ROUND / 4);
    await this.catchUp(running);
    await this.change((CHANGES_PER_ROUND * 3) / 4);

    // A kill soon after a write makes the next copy repeat it.
    await sleep(integer(this.random, 0, 300));
    for (const process of running) {
      const signal = pick(this.random, ["SIGTERM", "SIGKILL", "SIGKILL"] as const);
      this.setup.record(`> ${signal}`);
      this.hasKilled ||= signal === "SIGKILL";
      process.signal(signal);
    }
    for (const process of running) await this.reap(process, false);
  }

  private async catchUp(running: readonly MirrorProcess[]): Promise<void> {
    const deadline = performance.now() + CATCH_UP_MS;
    while (!running.some(({ hasEnded }) => hasEnded) && performance.now() < deadline) {
      // Reading fails if a mirror replaces the table at that moment.
      const differences = await this.compare().catch((error) => [error]);
      if (differences.length === 0) return this.setup.record("> caught up");
      await sleep(POLL_MS, undefined, { signal: this.setup.options.signal });
    }
  }

  private async drainAndCompare(): Promise<void> {
    for (const args of this.copies()) if (!(await this.reap(this.start([...args, "--drain"]), true))) return;
    for (const detail of await this.compare()) this.findings.push({ kind: "difference", detail });
  }

  /** The arguments of each copy. */
  private copies(): string[][] {
    const { plan, source, target, topic } = this.setup;
    const chain = (uri: string, steps: readonly Step[]): string => [uri, ...steps.map((step) => step.uri)].join("|");
    const [early, late] = [plan.steps.slice(0, plan.earlySteps), plan.steps.slice(plan.earlySteps)];
    const flags = [...source.flags];
    if (plan.usesFilterFlag && plan.steps.length === 1 && early[0]?.filter)
      flags.push(`--filter=${early.pop()!.filter}`);
    if (!topic) return [[chain(source.uri, early), chain(target.uri, late), ...flags]];

    const key = plan.topology === "divided kafka" ? "&key=${metadata:mqb.change.key}" : "";
    // After a kill, the group waits for the session of the old member.
    const consumer = `${topic.uri}?group_id=${topic.uri.split("/").at(-1)}&session.timeout.ms=6000`;
    return [
      [chain(source.uri, early), `${topic.uri}?compression.type=none${key}`, ...flags],
      [consumer, chain(`${target.uri}&apply_changes=true`, late)],
    ];
  }

  private start(args: readonly string[]): MirrorProcess {
    const { plan, home, record } = this.setup;
    const all = [...args, `--batch-size=${plan.batchSize}`, `--startup-timeout=${HANG_MS / 1000}`];
    record("> mqb copy");
    for (const argument of all) record(`>   '${argument}'`);
    const process = new MirrorProcess(home, all, (line) => record(`  | ${line}`));
    this.processes.push(process);
    return process;
  }

  /** Waits for the process to end, and records an exit that was not requested. Returns whether there was none. */
  private async reap(process: MirrorProcess, isDrain: boolean): Promise<boolean> {
    const { options, record } = this.setup;
    await eventually(() => options.signal?.throwIfAborted() ?? process.hasEnded, "the exit of mqb", HANG_MS);
    const end = await process.ended;
    record(`> ended with ${end}`);
    if (process.wasSignaled ? end === 0 || typeof end === "string" : isDrain && end === 0) return true;

    const error = errorIn(process.lines);
    const detail = `exit ${end}: ${error}`;
    const justification = this.justify(error);
    if (justification) this.findings.push({ kind: "expected stop", detail, cause: justification });
    else this.findings.push({ kind: /^error/.test(error) ? "stopped" : "error", detail, cause: causeOf(error) });
    return false;
  }

  /** Returns why this run could not have succeeded, if the error says the same. */
  private justify(error: string): string | undefined {
    const { options, plan } = this.setup;
    const omitsValues = options.source === "postgres" && !plan.hasFullIdentity && this.workload.hasKeptLargeValue;
    if (omitsValues && plan.steps.some(({ filter }) => filter) && error.includes("REPLICA IDENTITY FULL"))
      return "a filter needs a large value that an update omits without REPLICA IDENTITY FULL";
    if (plan.topology === "divided kafka" && !plan.hasIndependentRows && error.includes("among several partitions"))
      return "a topic that is partitioned by key has a truncate, a key change or a moved unique value";

    // A replay, or a document that MongoDB reads after later updates, is from another point in time than the other rows.
    const mixesTimes = this.hasKilled || options.source === "mongodb" || plan.topology === "divided kafka";
    if (
      options.target === "mongodb" &&
      mixesTimes &&
      !plan.hasIndependentRows &&
      /E11000 .* index: \w*email/.test(error)
    )
      return "a unique index of a MongoDB target rejects a moved value that arrives early or again";
    return undefined;
  }

  private async compare(): Promise<string[]> {
    const { plan, source, target } = this.setup;
    const expected = applySteps(plan.steps, await source.read());
    const actual = await target.read();

    const names = plan.fields.map(({ name }) => name);
    const contents = (columns: string[], rows: readonly Row[]): Contents => ({
      columns,
      rows: rows.map((row) => columns.map((name) => row[name]?.toString() ?? null)),
    });
    // A column that was always null need not exist, so a missing one counts as null.
    const actualNames = [...new Set([...names, ...actual.flatMap((row) => Object.keys(row))])];
    const columns = names.map((name) => ({ name, type: "text", nullable: true }));
    return compareContents(columns, contents(names, expected), contents(actualNames, actual), false);
  }

  private search(steps: readonly Step[], stored: readonly Stored[]): void {
    for (const detail of findLeaks(hiddenColumns(this.setup.plan, steps), stored))
      this.findings.push({ kind: "leak", detail });
  }
}
