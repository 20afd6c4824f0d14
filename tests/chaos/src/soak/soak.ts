import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type RunningProcess, runProcess, within } from "@mqb/testkit";
import { positionedInput } from "../clients/file.ts";
import type { TestContext } from "../pairs/pair.ts";
import type { Broker } from "./brokers.ts";
import { detectGrowth, detectLeaks, lowest, type Sample } from "./growth.ts";
import { RowReader, RowWriter } from "./rows.ts";

const CLI = fileURLToPath(new URL("../../../../apps/cli/dist/mqb.cjs", import.meta.url));
const GAUGE = pathToFileURL(fileURLToPath(new URL("gauge.mjs", import.meta.url))).href;
const BATCH = 512;
const STARTUP_TIMEOUT_MS = 60_000;
const LAST_LINES = 30;
/** Warm-up before the maximum rate is measured. */
const WARM_MS = 10_000;
const MEASURE_MS = 15_000;
/** Long enough for three samples. */
const IDLE_MS = 16_000;
/** A restarted server may redeliver in-flight messages only after a delay. */
const STALL_TIMEOUT_MS = 120_000;

export interface SoakOptions {
  readonly seconds: number;
  /** Seconds between broker restarts; 0 disables them. */
  readonly restartEvery: number;
  /** Rows per second. Default: half of the maximum. */
  readonly rate: number | undefined;
  readonly log: (line: string) => void;
}

export interface SoakResult {
  readonly broker: string;
  readonly seconds: number;
  /** Maximum rows per second. */
  readonly maxRate: number;
  /** Rows written per second. */
  readonly rate: number;
  readonly restarts: number;
  readonly rows: number;
  readonly lost: number;
  readonly duplicates: number;
  readonly corrupt: number;
  readonly reconnects: number;
  /** CPU usage of mqb, as a fraction of one core. */
  readonly cpu: number;
  readonly samples: readonly Sample[];
  readonly failures: readonly string[];
}

/** Runs one process with two routes: from a file to the broker, and from the broker to a named pipe. */
export async function runSoak(
  name: string,
  open: (context: TestContext) => Promise<Broker>,
  options: SoakOptions,
): Promise<SoakResult> {
  const directory = mkdtempSync(join(tmpdir(), "mqb-soak-"));
  const cleanups: (() => unknown)[] = [];
  try {
    const broker = await open({ directory, defer: (cleanup) => void cleanups.push(cleanup) });
    const [input, output] = [join(directory, "in"), join(directory, "out")];
    writeFileSync(input, "");
    execFileSync("mkfifo", [output]);
    const reader = new RowReader(output);
    cleanups.push(() => reader.close());
    const running = start(broker, directory, input, output);
    cleanups.push(() => running.kill().catch(() => {}));
    const writer = new RowWriter(input, reader);
    await within(running.line(/at_(?:least|most)_once|effectively_once/), "the start of mqb", STARTUP_TIMEOUT_MS);
    return await new Soak(name, broker, running, writer, reader, directory, options).run();
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

function start(broker: Broker, directory: string, input: string, output: string): RunningProcess {
  const common = { batch_size: BATCH, concurrency: 2, reconnect_interval_ms: 200 };
  const [[type, endpoint]] = Object.entries(broker.endpoint) as [[string, object]];
  const routes = {
    in: { ...common, input: positionedInput(input), output: broker.endpoint },
    out: {
      ...common,
      input: { [type]: { ...endpoint, ...broker.inputOptions } },
      output: { file: { path: output, format: "raw" } },
    },
  };
  const config = join(directory, "mqb.json");
  writeFileSync(config, JSON.stringify({ plugins: broker.plugins, routes }, null, 2));
  return runProcess({
    args: ["--expose-gc", "--import", GAUGE, CLI, "run", "-c", config, "--no-metrics", "--no-ui"],
    cwd: directory,
    env: { NO_COLOR: "1", RUST_LOG: undefined, MQB_SOAK_GAUGE: join(directory, "gauge") },
  });
}

class Soak {
  private readonly name: string;
  private readonly broker: Broker;
  private readonly running: RunningProcess;
  private readonly writer: RowWriter;
  private readonly reader: RowReader;
  private readonly gauge: string;
  private readonly options: SoakOptions;
  private restarts = 0;
  private readonly failures: string[] = [];

  constructor(
    name: string,
    broker: Broker,
    running: RunningProcess,
    writer: RowWriter,
    reader: RowReader,
    directory: string,
    options: SoakOptions,
  ) {
    this.name = name;
    this.broker = broker;
    this.running = running;
    this.writer = writer;
    this.reader = reader;
    this.gauge = join(directory, "gauge");
    this.options = options;
  }

  async run(): Promise<SoakResult> {
    const { writer, reader, running, options } = this;
    const ended = running.ended.then(({ code, signal }) => {
      this.failures.push(`mqb exited unexpectedly with ${code ?? signal}`);
    });
    const maxRate = await this.maxRate();
    const idleBefore = await this.idleSamples();
    const rate = options.rate ?? maxRate / 2;
    const [before, startedAt, rows] = [this.samples().length, performance.now(), writer.rows];
    await writer.setRate(rate);
    await Promise.race([this.restartPeriodically(), ended]);
    await writer.pause();
    const seconds = (performance.now() - startedAt) / 1000;
    const samples = this.samples().slice(before);
    const actualRate = (writer.rows - rows) / seconds;
    await this.waitForBacklog();
    const leaks = detectLeaks(idleBefore, await this.idleSamples());
    await this.stop();
    const lost = writer.rows - reader.rows;
    if (lost > 0) this.failures.push(`${lost} rows lost`);
    if (reader.corrupt > 0) this.failures.push(`${reader.corrupt} corrupt or unknown lines`);
    return {
      ...{ broker: this.name, seconds, maxRate, rate: actualRate, restarts: this.restarts, rows: writer.rows, lost },
      ...{ duplicates: reader.duplicates, corrupt: reader.corrupt, samples },
      reconnects: `${running.stdout}${running.stderr}`.match(/; retrying/g)?.length ?? 0,
      cpu: samples.length > 1 ? (samples.at(-1)!.cpu - samples[0]!.cpu) / seconds : 0,
      failures: this.withOutput([...detectGrowth(samples), ...leaks, ...this.failures]),
    };
  }

  /** Appends the last output of the process. */
  private withOutput(failures: readonly string[]): readonly string[] {
    if (failures.length === 0) return failures;
    const output = `${this.running.stdout}${this.running.stderr}`.trimEnd().split("\n");
    return [...failures, ...output.slice(-LAST_LINES)];
  }

  /** Measures the maximum rows per second, then waits for the backlog to clear. */
  private async maxRate(): Promise<number> {
    const { writer, reader, options } = this;
    await writer.setRate(Number.POSITIVE_INFINITY);
    await wait(WARM_MS);
    const [rows, startedAt] = [reader.rows, performance.now()];
    await wait(MEASURE_MS);
    const maxRate = ((reader.rows - rows) / (performance.now() - startedAt)) * 1000;
    await writer.pause();
    await this.waitForBacklog();
    options.log(`maximum rate: ${Math.round(maxRate)} rows/s`);
    return maxRate;
  }

  private async idleSamples(): Promise<readonly Sample[]> {
    const skipped = this.samples().length;
    await wait(IDLE_MS);
    const samples = this.samples().slice(skipped);
    this.options.log(`idle: ${lowest(samples, "handles")} handles, ${lowest(samples, "fds")} files`);
    return samples;
  }

  private async restartPeriodically(): Promise<void> {
    const { seconds, restartEvery, log } = this.options;
    const end = performance.now() + seconds * 1000;
    while (performance.now() < end) {
      const left = end - performance.now();
      await wait(restartEvery > 0 ? Math.min(left, restartEvery * 1000) : left);
      // A restart at the very end would have no observable effect.
      if (end - performance.now() < 1000) return;
      await this.broker.server.restart();
      this.restarts += 1;
      const last = this.samples().at(-1);
      log(
        `restart ${this.restarts}, ${this.writer.rows} rows in, ${this.reader.rows} out, ${Math.round((last?.rss ?? 0) / 1e6)} MB, ${last?.handles} handles, ${last?.fds} files`,
      );
    }
  }

  /** Waits until every row is delivered or progress stops. */
  private async waitForBacklog(): Promise<void> {
    let last = { rows: -1, at: performance.now() };
    while (this.reader.rows < this.writer.rows && performance.now() - last.at < STALL_TIMEOUT_MS) {
      if (this.reader.rows !== last.rows) last = { rows: this.reader.rows, at: performance.now() };
      await wait(100);
    }
  }

  private async stop(): Promise<void> {
    const failures = this.failures.length;
    const { code, signal } = await this.running.kill("SIGTERM");
    // This exit is expected.
    this.failures.splice(failures, this.failures.length - failures);
    if (code !== 0) this.failures.push(`mqb exited with ${code ?? signal} after SIGTERM`);
  }

  private samples(): readonly Sample[] {
    if (!existsSync(this.gauge)) return [];
    const lines = readFileSync(this.gauge, "utf8").split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Sample);
  }
}
