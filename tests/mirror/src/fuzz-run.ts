import { setTimeout as sleep } from "node:timers/promises";
import { eventually, integer, pick, type Random, randomFrom, TempDir } from "@mqb/testkit";
import { CopyAudit } from "./copy-audit.ts";
import {
  type Database,
  isDocumentTarget,
  type Server,
  type SourceDatabase,
  type SourceServer,
} from "./databases/database.ts";
import { createSource, createTarget } from "./databases/index.ts";
import { causeOf, errorIn, MirrorProcess } from "./mirror-process.ts";
import { compare } from "./oracle.ts";
import { DOCUMENT_TABLE, documentValues } from "./workload/document-table.ts";
import { SCRATCH_PREFIX } from "./workload/session.ts";
import { type Mode, Workload } from "./workload/workload.ts";

const ROUNDS = 2;
const STEPS_PER_ROUND = 15;
const REFRESH_INTERVAL_MS = 100;
/** How long the workload waits for the mirror to catch up. It continues afterwards in any case. */
const CATCH_UP_MS = 4000;
const HANG_MS = 120_000;
/** Meilisearch indexes about ten batches a second, and a drain of large transactions can have thousands of small ones. */
const MEILISEARCH_HANG_MS = 360_000;
/** The share of runs that write a value which the target may be unable to store. */
const UNSTORABLE_SHARE = 0.02;
const MAX_LINE_LENGTH = 600;

export interface RunOptions {
  readonly seed: number;
  readonly source: SourceServer;
  readonly target: Server;
  /** Default: `migrations`. A document target always gets `dml`. */
  readonly mode?: Mode | undefined;
  /** Default: 2. */
  readonly rounds?: number | undefined;
  /** Ends the run early; it then cleans up and rejects. */
  readonly signal?: AbortSignal | undefined;
}

export interface Finding {
  /**
   * - `difference`: a drain exited with 0, and the tables differ.
   * - `needless copy`: DML or unrelated DDL caused a copy.
   * - `leak`: a value that a step hides is in the topic or the target.
   * - `expected stop`: mqb exited with an error that the run's setup and statements justify. This never fails a run.
   * - `stopped`: the mirror exited with an error that names a table. This alone does not fail a run.
   * - `error`: it hung, its error names no table, it stopped at a document target, or the test itself failed.
   */
  readonly kind: "difference" | "needless copy" | "leak" | "expected stop" | "stopped" | "error";
  readonly detail: string;
  /** For a stop: a label that is the same for all runs with this error. */
  readonly cause?: string;
}

export interface RunResult {
  readonly seed: number;
  readonly source: SourceServer | "mongodb";
  readonly target: Server;
  readonly mode?: Mode | "steps" | undefined;
  readonly findings: readonly Finding[];
  readonly hasUnstorableValue: boolean;
  /** The statements, the signals and the mirror's log, in order. */
  readonly transcript: readonly string[];
}

/** Mirrors a random workload through random signals, and compares the tables after each round. */
export async function fuzz(options: RunOptions): Promise<RunResult> {
  await using home = await TempDir.create();
  await using source = await createSource(options.source);
  await using target = await createTarget(options.target);
  await using run = new FuzzRun(options, source, target, home.path);
  return await run.execute();
}

/**
 * Each round runs the workload while the mirror is started and signaled, and ends with a drain. At most one mirror process
 * exists. The run ends after the first round with a finding. The workload and the faults have separate random numbers, so
 * that timing does not change the statements.
 */
class FuzzRun implements AsyncDisposable {
  private readonly options: RunOptions;
  private readonly source: SourceDatabase;
  private readonly target: Database;
  private readonly home: string;
  private readonly random: Random;
  private readonly workload: Workload;
  private readonly audit: CopyAudit;
  private readonly findings: Finding[] = [];
  private readonly transcript: string[] = [];
  private readonly tableNames = new Set<string>();
  private readonly batchSize: number;
  private readonly hasDocuments: boolean;
  private mirror: MirrorProcess | undefined;
  private killsNextCopy = false;

  constructor(options: RunOptions, source: SourceDatabase, target: Database, home: string) {
    this.options = options;
    this.source = source;
    this.target = target;
    this.home = home;
    this.random = randomFrom(~options.seed);
    this.batchSize = pick(this.random, [7, 100, 1024, 1024]);
    this.hasDocuments = isDocumentTarget(target.server);
    this.audit = new CopyAudit(source.schema);
    const timing = randomFrom(options.seed ^ 0x5555_5555);
    this.workload = new Workload(source, {
      random: randomFrom(options.seed),
      caseSensitiveColumns: target.server === "postgres",
      hasType: target.hasType,
      valueFor: this.hasDocuments ? documentValues(target.canStore) : undefined,
      onUnloggedChange: (table) => {
        this.tableNames.add(table);
        this.audit.excuse(table);
      },
      afterStatement: async (sql, error) => {
        this.record(error ? `rejected (${error.message}): ${sql}` : sql);
        options.signal?.throwIfAborted();
        // Lets the mirror see, or die in, the middle of a migration or transaction.
        const roll = timing();
        if (roll < 0.004) this.signal("SIGKILL");
        else if (roll < 0.04 && this.mirror) await sleep(1.5 * REFRESH_INTERVAL_MS);
      },
    });
  }

  async execute(): Promise<RunResult> {
    const { rounds = ROUNDS } = this.options;
    const mode = this.hasDocuments ? "dml" : (this.options.mode ?? "migrations");
    const hasUnstorableValue = this.random() < UNSTORABLE_SHARE && mode === "migrations";
    try {
      await this.workload.setUp({ documents: this.hasDocuments });
      // The first copies need no excuse.
      this.audit.drained();
      for (let round = 1; round <= rounds && this.findings.length === 0; round++) {
        await this.round(mode === "migrations" && this.random() < 0.2 ? "unrelated" : mode, round === 1);
        if (hasUnstorableValue && round === rounds) await this.workload.addUnstorableValue();
        await this.drainAndCompare();
      }
    } catch (error) {
      this.options.signal?.throwIfAborted();
      this.findings.push({ kind: "error", detail: (error as Error).stack ?? String(error) });
    }
    for (const detail of this.audit.needless) this.findings.push({ kind: "needless copy", detail });
    return { ...this.options, hasUnstorableValue, findings: this.findings, transcript: this.transcript };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.mirror?.[Symbol.asyncDispose]();
  }

  private async round(mode: Mode, isFirst: boolean): Promise<void> {
    const { random } = this;
    this.killsNextCopy = random() < 0.25;
    // Otherwise the mirror is down for the whole round.
    const isLive = isFirst || random() < 0.75;
    for (let step = 0; step < STEPS_PER_ROUND; step++) {
      if (this.mirror?.hasEnded || this.mirror?.wasSignaled) await this.reap();
      const [restarts, waits] = [random() < 0.4 || step === 0, random() < 0.8];
      if (isLive && !this.mirror && restarts) {
        const mirror = this.start();
        if (waits) await this.until(() => mirror.hasEnded || mirror.lines.length > 0, "the start of mqb");
        if (waits) await this.catchUp();
      }
      await this.workload.step(mode);
      await this.injectFault();
    }
    if (random() < 0.5) await this.catchUp();
    this.signal(pick(random, ["SIGTERM", "SIGKILL"]));
    await this.reap();
  }

  private async injectFault(): Promise<void> {
    const [roll, delay, table] = [
      this.random(),
      integer(this.random, 0, 60),
      pick(this.random, await this.workload.tables()),
    ];
    await sleep(delay);
    if (roll < 0.04) this.signal("SIGKILL");
    else if (roll < 0.07) this.signal("SIGTERM");
    else if (roll < 0.14) {
      this.record(`> suspend for ${delay * 10} ms`);
      this.mirror?.suspend(delay * 10);
    } else if (roll < 0.155 && table && !this.hasDocuments) {
      this.record(`> drop the target table ${table.name}`);
      this.audit.excuse(table.name);
      await this.target.drop(this.source.schema, table.name);
    } else if (roll < 0.3) await this.catchUp();
    else if (roll < 0.42 && this.hasDocuments) {
      // These targets store no position, so the changes that they have just applied are replayed.
      await this.catchUp();
      this.signal("SIGKILL");
    }
  }

  private start(...flags: string[]): MirrorProcess {
    const { url, schema } = this.source;
    // Most document targets cannot store the state of the source, and a repeated copy must empty them first.
    const query = this.hasDocuments
      ? `tables=${DOCUMENT_TABLE}&checkpoint_store=position.json&empty_target_on_recopy=true`
      : `tables=${schema}.*,!${schema}.${SCRATCH_PREFIX}*&refresh_interval_ms=${REFRESH_INTERVAL_MS}`;
    const args = [`${url.replace(":", "-cdc:")}?${query}`, this.target.url, ...flags];
    this.record(`> mqb copy ${args.join(" ")}`);
    args.push("--verbose", `--batch-size=${this.batchSize}`, `--startup-timeout=${HANG_MS / 1000}`);
    // Meilisearch runs the tasks of all indexes in turn, so concurrent runs can delay a batch beyond the default.
    if (this.target.server === "meilisearch") args.push("--shutdown-timeout=30s");
    const mirror = new MirrorProcess(this.home, args, (line) => {
      this.record(`  | ${line}`);
      if (!this.audit.read(line) || !this.killsNextCopy) return;
      this.killsNextCopy = false;
      setTimeout(() => this.mirror === mirror && this.signal("SIGKILL"), this.transcript.length % 50);
    });
    this.mirror = mirror;
    return mirror;
  }

  private signal(signal: "SIGTERM" | "SIGKILL"): void {
    if (!this.mirror || this.mirror.wasSignaled) return;
    this.record(`> ${signal}`);
    this.mirror.signal(signal);
  }

  /** Without this, a slow machine would test only copies, because the mirror would never reach the end of the log. */
  private async catchUp(): Promise<void> {
    const deadline = performance.now() + CATCH_UP_MS;
    const tables = await this.workload.tables();
    while (this.mirror?.hasEnded === false && performance.now() < deadline) {
      // Reading fails if the mirror replaces the table at that moment.
      const differences = await compare(this.source, this.target, tables).catch((error) => [error]);
      if (differences.length === 0) return this.record("> caught up");
      await sleep(REFRESH_INTERVAL_MS, undefined, { signal: this.options.signal });
    }
  }

  /** Waits for the process to end, and records an exit that was not requested. Returns whether the exit code is 0. */
  private async reap(isDrain = false): Promise<boolean> {
    const { mirror } = this;
    if (!mirror) return false;
    await this.until(() => mirror.hasEnded, "the exit of mqb");
    const end = await mirror.ended;
    this.mirror = undefined;
    this.record(`> ended with ${end}`);
    this.audit.interrupted();
    const isExpected = mirror.wasSignaled ? end === 0 || typeof end === "string" : isDrain && end === 0;
    if (!isExpected) this.recordStop(mirror.lines, end);
    return end === 0;
  }

  private async until(condition: () => boolean, description: string): Promise<void> {
    const timeoutMs = this.target.server === "meilisearch" ? MEILISEARCH_HANG_MS : HANG_MS;
    await eventually(() => this.options.signal?.throwIfAborted() ?? condition(), description, timeoutMs);
  }

  private recordStop(lines: readonly string[], end: number | string): void {
    const error = errorIn(lines);
    const words = (text: string): string => ` ${text.replace(/[^\p{L}\d_]+/gu, " ")} `;
    const namesTable = !this.hasDocuments && [...this.tableNames].some((name) => words(error).includes(words(name)));
    this.findings.push({
      kind: namesTable ? "stopped" : "error",
      detail: `exit ${end}: ${error}`,
      cause: causeOf(error),
    });
  }

  /** A drain that follows a failed one must not report success over missing rows. */
  private async drainAndCompare(): Promise<void> {
    this.killsNextCopy = false;
    for (let attempt = 0; attempt < 2; attempt++) {
      this.start("--drain");
      if (!(await this.reap(true))) continue;
      this.audit.drained();
      const differences = await compare(this.source, this.target, await this.workload.tables());
      for (const detail of differences) this.findings.push({ kind: "difference", detail });
      return;
    }
  }

  private record(text: string): void {
    this.transcript.push(transcriptLine(text));
  }
}

/** Shortens large values and long lines. */
export function transcriptLine(text: string): string {
  const line = text.replace(/(\w{40})\w{40,}/g, "$1…").replaceAll("\n", "\\n");
  return line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line;
}
