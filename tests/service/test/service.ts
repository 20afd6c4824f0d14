import { randomUUID } from "node:crypto";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type RunningProcess, runProcess } from "@mqb/testkit";
import { Kafka, logLevel } from "kafkajs";
import pg from "pg";
import { onTestFailed, onTestFinished } from "vitest";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const EXAMPLE = join(ROOT, "examples/order-service");
export const manifest = JSON.parse(readFileSync(join(EXAMPLE, "package.json"), "utf8"));

/** The developer's own settings must not reach the service. */
const UNSET = Object.fromEntries(
  ["DATABASE_URL", "KAFKA_URL", "NATS_URL", "OTEL_EXPORTER_OTLP_ENDPOINT", "HOST", "LOG_LEVEL"].map((name) => [
    name,
    undefined,
  ]),
);

export function testEnv(name: string): string {
  const value = process.env[`MQB_TEST_${name}`];
  if (!value) throw new Error(`MQB_TEST_${name} is not set; run \`npm run test:integration service\``);
  return value;
}

export async function sh(command: string, cwd: string): Promise<void> {
  const shell = runProcess({ command: "sh", args: ["-ec", command], cwd });
  const { code } = await shell.ended;
  if (code !== 0) throw new Error(`${command} exited with ${code}:\n${shell.stdout}${shell.stderr}`);
}

/** Copies the example to a folder outside the workspace, and installs it with npm from packed tarballs. */
export async function install(folder: string): Promise<void> {
  for (const entry of ["package.json", "tsconfig.json", "src"]) {
    cpSync(join(EXAMPLE, entry), join(folder, entry), { recursive: true });
  }

  const packages = Object.keys(manifest.dependencies).filter((name) => name.startsWith("@mqb/"));
  await sh(`node "${ROOT}/scripts/install-packed.mjs" --no-save ${packages.join(" ")}`, folder);
}

export interface Replica {
  readonly process: RunningProcess;
  readonly url: string;
}

/** Runs the `start` script without npm in between, so that SIGKILL reaches the service. */
export async function startReplica(folder: string, env: Record<string, string> = {}): Promise<Replica> {
  const args = ["-c", `exec ${manifest.scripts.start}`];
  const service = runProcess({ command: "sh", args, cwd: folder, env: { ...UNSET, PORT: "0", ...env } });
  onTestFinished(() => service[Symbol.asyncDispose]());
  onTestFailed(() => {
    const entries = service.stdout.split("\n").filter((line) => !/"level":30.*"reqId"/.test(line));
    console.log(`${entries.slice(-30).join("\n")}${service.stderr}`);
  });

  const { msg } = JSON.parse(await service.line(/Server listening at/));
  return { process: service, url: msg.replace("Server listening at ", "") };
}

export async function post({ url }: Replica, path: string, body: object = {}) {
  const request = { method: "POST", body: JSON.stringify(body), headers: { "content-type": "application/json" } };
  const response = await fetch(url + path, request);
  const { code } = (await response.json()) as { code?: string };
  return code ?? response.status;
}

export async function get<Body>({ url }: Replica, path: string): Promise<Body> {
  const response = await fetch(url + path);
  return (await response.json()) as Body;
}

/** Creates a database and a namespace for one test. Returns the service's environment, and independent clients. */
export async function useServers() {
  const name = `service_${randomUUID().slice(-12)}`;
  const env = {
    NAMESPACE: name,
    DATABASE_URL: new URL(`/${name}`, testEnv("POSTGRES_URL")).href,
    KAFKA_URL: `kafka://${testEnv("KAFKA_URL")}`,
    NATS_URL: testEnv("NATS_URL"),
  };

  const server = new pg.Client(testEnv("POSTGRES_URL"));
  await server.connect();
  await server.query(`CREATE DATABASE ${name}`);
  const client = new pg.Client(env.DATABASE_URL);
  await client.connect();
  const kafka = new Kafka({ brokers: [testEnv("KAFKA_URL")], logLevel: logLevel.NOTHING }).admin();
  await kafka.connect();
  const topic = `${name}.orders`;

  onTestFinished(async () => {
    await client.end();
    await server.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await server.end();
    await kafka.deleteTopics({ topics: [topic] });
    await kafka.disconnect();
  });

  const rows = async (query: string) => (await client.query(query)).rows;
  const count = async (from: string): Promise<number> => (await rows(`SELECT count(*)::int FROM ${from}`))[0].count;
  const sum = (partitions: readonly { offset: string }[]) =>
    partitions.reduce((total, { offset }) => total + Math.max(0, Number(offset)), 0);
  const published = async () => sum(await kafka.fetchTopicOffsets(topic));

  /** The events that are in the outbox or that the consumer group has not committed. */
  async function backlog(): Promise<number> {
    const inOutbox = await count("outbox");
    const committed = await kafka.fetchOffsets({ groupId: `${name}.invoices`, topics: [topic] });
    return inOutbox + (await published()) - sum(committed.flatMap(({ partitions }) => partitions));
  }

  return { env, rows, count, published, backlog };
}
