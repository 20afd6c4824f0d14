import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type RunningProcess, runProcess, TempDir } from "@mqb/testkit";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
export const PYTHON = join(
  process.env["MQB_BENCH_CACHE"] ?? join(homedir(), ".cache", "mqb-bench"),
  "peers",
  "bin",
  "python",
);

/** A drain that has not ended after this time is reported as `hangs`. */
const DRAIN_TIMEOUT_MS = 25_000;

/** mq-bridge's command is not published as a binary, so its Python package runs the routes. */
const RUN_ROUTES = `
import json, mq_bridge
mq_bridge.init_logging()
routes = [mq_bridge.Route.from_config(route, name) for name, route in json.load(open("routes.json"))["routes"].items()]
for route in routes: route.start()
for route in routes: route.join()`;

type Program = "mqBridge" | "mqb";
export type Endpoint = Readonly<Record<string, unknown>>;

/** A statement of docs/compatibility.md: the same experiment, and what it observes with each program. */
export interface Claim {
  readonly title: string;
  readonly expected: Readonly<Record<Program, unknown>> & {
    /** A part of what mqb logs. */
    readonly log?: string;
  };
  run(lab: Lab): Promise<unknown>;
}

export const claim = (title: string, expected: Claim["expected"], run: Claim["run"]): Claim => ({
  title,
  expected,
  run,
});

/** A claim that both programs give the same result. */
export const same = (title: string, expected: unknown, run: Claim["run"]): Claim =>
  claim(title, { mqBridge: expected, mqb: expected }, run);

/** A file with one payload per line. */
export const raw = (path: string, options: object = {}): Endpoint => ({ file: { path, format: "raw", ...options } });
export const csv = (path: string, options: object = {}): Endpoint => raw(path, { format: "csv", ...options });
export const through = (endpoint: Endpoint, ...middlewares: object[]): Endpoint => ({ ...endpoint, middlewares });

/** The file that `Lab.output` reads. */
export const OUT = raw("out");

/** A directory in which one of the two programs runs routes. */
export class Lab {
  /** Unique, and valid as the name of a table, topic or queue. */
  readonly name = `c${randomUUID().slice(-12)}`;
  readonly dir: TempDir;
  readonly env: Record<string, string> = { MQB_PLUGIN_DIR: join(ROOT, "plugins") };
  private readonly program: Program;
  private readonly processes: RunningProcess[] = [];
  private readonly cleanups: (() => unknown)[] = [];

  constructor(program: Program, dir: TempDir) {
    this.program = program;
    this.dir = dir;
  }

  /** The log of every process so far. */
  get log(): string {
    return this.processes.map((process) => process.stderr).join("");
  }

  /** Registers a function that runs at the end, before those that were registered earlier. */
  defer(cleanup: () => unknown): void {
    this.cleanups.unshift(cleanup);
  }

  async close(): Promise<void> {
    await Promise.all(this.processes.map((process) => process.kill()));
    for (const cleanup of this.cleanups) await cleanup();
    await this.dir.remove();
  }

  write(name: string, content: string | Uint8Array): string {
    mkdirSync(dirname(this.dir.file(name)), { recursive: true });
    writeFileSync(this.dir.file(name), content);
    return name;
  }

  /** The lines of a file; none if it is missing. */
  output(name = "out"): string[] {
    const path = this.dir.file(name);
    return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  }

  /** The messages in a file of the format `normal`. */
  envelopes(name = "out"): { message_id: string; payload?: unknown; metadata?: Record<string, string> }[] {
    return this.output(name).map((line) => JSON.parse(line));
  }

  /** An input with these payloads and no metadata. */
  payloads(...payloads: string[]): Endpoint {
    return raw(this.write("in", payloads.map((payload) => `${payload}\n`).join("")));
  }

  /** An input with one message. */
  message(payload: string | Buffer, metadata: Record<string, string> = {}): Endpoint {
    const envelope = { message_id: randomUUID(), payload_base64: Buffer.from(payload).toString("base64"), metadata };
    return { file: { path: this.write("in", `${JSON.stringify(envelope)}\n`) } };
  }

  start(...routes: object[]): RunningProcess {
    const named = routes.map((route, index) => [`${this.name}_${index}`, { concurrency: 1, ...route }]);
    this.write("routes.json", JSON.stringify({ routes: Object.fromEntries(named) }));
    const cli = [join(ROOT, "apps/cli/dist/mqb.cjs"), "run", "-c", "routes.json", "--no-metrics"];
    const started = runProcess({
      ...(this.program === "mqb" ? { args: cli } : { command: PYTHON, args: ["-c", RUN_ROUTES] }),
      cwd: this.dir.path,
      env: this.env,
    });
    this.processes.push(started);
    return started;
  }

  /** Waits for a process to exit. */
  async result(process: RunningProcess): Promise<"ends" | "fails" | "hangs"> {
    const ended = await Promise.race([process.ended, sleep(DRAIN_TIMEOUT_MS, undefined, { ref: false })]);
    if (ended) return ended.code === 0 ? "ends" : "fails";
    await process.kill();
    return "hangs";
  }

  drain(input: Endpoint, output: Endpoint = OUT, options: object = {}): Promise<string> {
    return this.result(this.start({ input, output, exit_on_empty: true, ...options }));
  }

  /** Lets mq-bridge create the state that a migrating user has. */
  async prepare(input: Endpoint, output: Endpoint): Promise<void> {
    const earlier = new Lab("mqBridge", this.dir);
    if ((await earlier.drain(input, output)) !== "ends") throw new Error(earlier.log);
  }

  /** Drains into a file, and returns the result followed by the payloads. */
  async read(input: Endpoint): Promise<string[]> {
    return [await this.drain(input), ...this.output()];
  }
}

/** Runs the experiment of a claim with one program. */
export async function observe({ run }: Claim, program: Program): Promise<{ seen: unknown; log: string }> {
  const lab = new Lab(program, await TempDir.create());
  try {
    return { seen: await run(lab), log: lab.log };
  } finally {
    await lab.close();
  }
}
