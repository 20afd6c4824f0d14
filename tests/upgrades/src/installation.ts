import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { runProcess } from "@mqb/testkit";
import { runCommand, splitWords } from "../../../apps/cli/test/support/command.ts";
import { Folder } from "./folder.ts";
import { SERVERS, type Servers } from "./servers.ts";
import { type Entries, kafkaUrl, mqttUrl, type System } from "./system.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Other packages load the servers, and a new replication slot waits for their open transactions. */
export const STARTUP_TIMEOUT_SECS = 120;

/** The entries of all systems, with keys such as `files/mqb.yaml` or `postgres/mqb_state`. */
export type Snapshot = Entries;

interface Finished {
  readonly code: number | NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

function withTimeout(args: string): string {
  return args.startsWith("copy ") ? `${args} --startup-timeout ${STARTUP_TIMEOUT_SECS}` : args;
}

/**
 * The folder and the databases of one scenario. Their names are fixed, because mqb derives the ids of positions from them,
 * and a fixture must keep the ids that its release derived.
 */
export class Installation {
  /** The name of its databases and of its route. */
  readonly name: string;
  readonly files: Folder;
  private readonly checkout: string;
  private readonly systems = new Map<string, System>();
  private readonly processes: ReturnType<typeof runProcess>[] = [];

  /** @param checkout The built clone whose CLI runs the commands. */
  constructor(scenario: string, checkout = ROOT) {
    this.checkout = checkout;
    this.name = `upgrade_${scenario.replaceAll("-", "_")}`;
    this.files = new Folder(`/tmp/mqb-upgrade-${scenario}`);
    this.systems.set("files", this.files);
  }

  async connect(servers: readonly (keyof Servers)[] = []): Promise<void> {
    for (const server of servers) this.systems.set(server, await SERVERS[server](this.name));
  }

  server<Name extends keyof Servers>(name: Name): Servers[Name] {
    assert(this.systems.has(name), `the scenario does not list the server ${name}`);
    return this.systems.get(name) as Servers[Name];
  }

  async snapshot(): Promise<Snapshot> {
    const snapshot: Snapshot = {};
    for (const [prefix, system] of this.systems) {
      for (const [name, content] of Object.entries(await system.dump())) snapshot[`${prefix}/${name}`] = content;
    }
    return snapshot;
  }

  async restore(snapshot: Snapshot): Promise<void> {
    await this.killAll();
    for (const [prefix, system] of this.systems) {
      const own = Object.entries(snapshot).filter(([key]) => key.startsWith(`${prefix}/`));
      await system.restore(Object.fromEntries(own.map(([key, content]) => [key.slice(prefix.length + 1), content])));
    }
  }

  /** Starts the built CLI. A shell expands the arguments, in which `$NAME` is the name of the route. */
  start(args: string): ReturnType<typeof runProcess> {
    const env = this.environment();
    const command = `exec "${process.execPath}" "${this.checkout}/apps/cli/dist/mqb.cjs" ${withTimeout(args)}`;
    const started = runProcess({ command: "bash", args: ["-c", command], cwd: this.files.path, env });
    this.processes.push(started);
    return started;
  }

  /** Runs a command to its end, in this process if possible. */
  async run(args: string): Promise<Finished> {
    const env = this.environment();
    const words = this.checkout === ROOT && splitWords(withTimeout(args), env);
    if (words) return await runCommand(words, { cwd: this.files.path, env });

    const started = this.start(args);
    const { code } = await started.ended;
    return { code, stdout: started.stdout, stderr: started.stderr };
  }

  async succeed(args: string): Promise<Finished> {
    const finished = await this.run(args);
    assert.equal(finished.code, 0, `mqb ${args}\n${finished.stdout}${finished.stderr}`);
    return finished;
  }

  /** Runs a command that does not end by itself, and sends it the signal as soon as `isDone`. */
  async runUntil(args: string, isDone: () => boolean | Promise<boolean>, signal: NodeJS.Signals): Promise<void> {
    const started = this.start(args);
    while (!(await isDone())) {
      const ended = await Promise.race([started.ended, delay(50)]);
      assert(!ended, `mqb ${args} has ended\n${started.stderr}`);
    }
    await started.kill(signal);
  }

  async close(): Promise<void> {
    await this.killAll();
    for (const system of this.systems.values()) await system.close();
  }

  private environment(): NodeJS.ProcessEnv {
    const env = {
      ...process.env,
      NAME: this.name,
      KAFKA: kafkaUrl(),
      MQTT: mqttUrl(),
      MQB_PLUGIN_DIR: `${this.checkout}/plugins`,
    };
    for (const system of this.systems.values()) Object.assign(env, system.env);
    return env;
  }

  private async killAll(): Promise<void> {
    for (const started of this.processes.splice(0)) await started.kill();
  }
}
