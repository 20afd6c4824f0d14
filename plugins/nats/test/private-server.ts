import { type ChildProcess, spawn } from "node:child_process";
import { on, once } from "node:events";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { eventually, TempDir, within } from "@mqb/testkit";

const CACHE = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
const BINARY = process.env["MQB_TEST_NATS_SERVER"] ?? join(CACHE, "mqb-services", "nats-server-2.15.3", "nats-server");

/** Whether `scripts/services install nats` has built the server. */
export const hasBinary: boolean = existsSync(BINARY);

/** A server for one test, on a free port. */
export class PrivateServer implements AsyncDisposable {
  readonly port: number;
  /** A temporary directory that is removed with the server. */
  readonly dir: string;
  private child: ChildProcess;
  private readonly readLog: () => string;
  private readonly folder: TempDir;

  private constructor(port: number, child: ChildProcess, folder: TempDir, readLog: () => string) {
    this.readLog = readLog;
    this.port = port;
    this.child = child;
    this.folder = folder;
    this.dir = folder.path;
  }

  static async start(config: string): Promise<PrivateServer> {
    const folder = await TempDir.create();
    const file = join(folder.path, "nats.conf");
    const store = JSON.stringify(join(folder.path, "js"));
    await writeFile(file, `${config.replaceAll("@STORE@", store)}\n`);
    const { port, child, readLog } = await run(file, -1);
    return new PrivateServer(port, child, folder, readLog);
  }

  /** The port that the server chose for a listener with port -1. */
  async portOf(listener: "route" | "leafnode"): Promise<number> {
    const line = new RegExp(`Listening for ${listener} connections on [\\d.]+:(\\d+)\\n`);
    await eventually(() => line.test(this.readLog()), `the ${listener} listener`);
    return Number(line.exec(this.readLog())?.[1]);
  }

  kill(): Promise<void> {
    return kill(this.child);
  }

  /** Kills the server and restarts it on the same port with its data. */
  async restart(): Promise<void> {
    await kill(this.child);
    ({ child: this.child } = await run(join(this.dir, "nats.conf"), this.port));
  }

  /** Replaces the configuration and resolves when the server has applied it. */
  async reload(config: string): Promise<void> {
    await writeFile(join(this.dir, "nats.conf"), config.replaceAll("@STORE@", JSON.stringify(join(this.dir, "js"))));
    const chunks = on(this.child.stderr!, "data");
    this.child.kill("SIGHUP");
    let log = "";
    for await (const [chunk] of chunks) {
      log += String(chunk);
      if (log.includes("Failed to reload")) throw new Error(log);
      if (log.includes("Reloaded server configuration")) return;
    }
  }

  get url(): string {
    return `nats://localhost:${this.port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await kill(this.child);
    await this.folder[Symbol.asyncDispose]();
  }
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill("SIGKILL");
  await ended;
}

/** Port -1 selects a free port. */
async function run(
  file: string,
  requestedPort: number,
): Promise<{ readonly port: number; readonly child: ChildProcess; readLog(): string }> {
  const child = spawn(BINARY, ["-c", file, "-a", "127.0.0.1", "-p", `${requestedPort}`], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  let log = "";
  const listening = new Promise<number>((resolve, reject) => {
    child.stderr!.on("data", (chunk: Buffer) => {
      log += chunk.toString();
      const port = /Listening for client connections on 127\.0\.0\.1:(\d+)/.exec(log)?.[1];
      if (port !== undefined && log.includes("Server is ready")) resolve(Number(port));
    });
    child.on("exit", () => reject(new Error(`the server has ended: ${log}`)));
  });
  return { port: await within(listening, "the start of the server"), child, readLog: () => log };
}
