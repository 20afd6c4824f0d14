import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Address, eventually, freePort, type TestTarget } from "@mqb/testkit";
import { connectAsync, type IClientOptions, type MqttClient } from "mqtt";

const variable = (name: string): string => process.env[`MQB_TEST_${name}`] ?? "";

export const login = { username: variable("MQTT_USERNAME"), password: variable("MQTT_PASSWORD") };
export const main = { url: variable("MQTT_URL"), ...login };
export const spare = { url: variable("MQTT_SPARE_URL") };
export const tlsUrl = variable("MQTT_TLS_URL");
export const wsUrl = variable("MQTT_WS_URL");
export const wssUrl = variable("MQTT_WSS_URL");
export const caFile = variable("CA_FILE");

type Server = typeof main | typeof spare;

export const unique = (): string => `test-${randomUUID()}`;

export function addressOf({ url }: Server): Address {
  return { host: "127.0.0.1", port: Number(url.split(":").at(-1)) };
}

/** Connects a plain MQTT 5 client. */
export function peer({ url, ...credentials }: Server, options: IClientOptions = {}): Promise<MqttClient> {
  return connectAsync(url, { protocolVersion: 5, reconnectPeriod: 0, ...credentials, ...options }, false);
}

export const numbers = (count: number, from = 0): string[] => Array.from({ length: count }, (_, n) => `${from + n}`);

/** Publishes to the main server, and waits for each confirmation. */
export async function publish(topic: string, payloads: readonly string[], qos: 0 | 1 | 2 = 1): Promise<void> {
  const client = await peer(main);
  for (const payload of payloads) await client.publishAsync(topic, payload, { qos });
  await client.endAsync();
}

/** Starts a Mosquitto with default settings on a free port. */
export async function startBroker(): Promise<{ readonly url: string; stop(): void }> {
  const port = await freePort();
  const child = spawn(join(variable("MQTT_BIN"), "../sbin/mosquitto"), ["-p", `${port}`], { stdio: "ignore" });
  const url = `mqtt://127.0.0.1:${port}`;
  const isUp = () =>
    peer({ url }).then(
      (client) => client.endAsync().then(() => true),
      () => false,
    );
  await eventually(isUp, "the broker", 30_000);
  return { url, stop: () => void child.kill() };
}

export interface Topic extends TestTarget {
  readonly topic: string;
  readonly input: Record<string, unknown>;
  readonly output: Record<string, unknown>;
}

/** Creates a topic with a persistent subscription, so that the broker queues messages before the input connects. */
export async function freshTopic(server: Server, settings: Record<string, unknown> = {}): Promise<Topic> {
  const topic = unique();
  const options = { clientId: topic, clean: false, properties: { sessionExpiryInterval: 600 } };
  const subscriber = await peer(server, options);
  await subscriber.subscribeAsync(topic, { qos: settings["qos"] === 2 ? 2 : 1 });
  await subscriber.endAsync();
  const configs = (url: string) => ({
    input: { ...server, ...settings, url, topic, client_id: topic },
    output: { ...server, ...settings, url, topic, client_id: `${topic}-out` },
  });
  return {
    topic,
    ...configs(server.url),
    via: ({ host, port }) => configs(`mqtt://${host}:${port}`),
    async cleanup() {
      for (const clientId of [topic, `${topic}-out`]) await (await peer(server, { clientId })).endAsync();
    },
  };
}

/** Denies access to a topic on the main server, and returns the function that allows it again. */
export async function deny(topic: string): Promise<() => Promise<void>> {
  const acl = join(variable("MQTT_DATA"), "acl");
  const rule = `topic deny ${topic}/#\n`;
  const apply = async (rules: string, denied: boolean): Promise<void> => {
    writeFileSync(acl, rules);
    process.kill(Number(readFileSync(join(variable("MQTT_DATA"), "pid"), "utf8")), "SIGHUP");
    const client = await peer(main);
    const isDenied = () =>
      client.publishAsync(`${topic}/probe`, "", { qos: 1 }).then(
        () => false,
        () => true,
      );
    await eventually(async () => (await isDenied()) === denied, "the reload of the ACL file");
    await client.endAsync();
  };
  await apply(readFileSync(acl, "utf8") + rule, true);
  return () => apply(readFileSync(acl, "utf8").replace(rule, ""), false);
}

/** Runs one of Mosquitto's own clients against the main server and returns its output. */
export async function mosquitto(tool: "pub" | "sub" | "rr", ...args: string[]): Promise<string> {
  const connection = ["-h", "127.0.0.1", "-p", `${addressOf(main).port}`, "-u", login.username, "-P", login.password];
  const program = join(variable("MQTT_BIN"), `mosquitto_${tool}`);
  return (await promisify(execFile)(program, [...connection, "-V", "5", ...args], { timeout: 20_000 })).stdout;
}
