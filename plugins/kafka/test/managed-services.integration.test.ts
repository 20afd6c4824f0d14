import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { committedTotal } from "./admin.ts";
import { drain, kafka, texts, topicWith } from "./routes.ts";
import { CA_FILE, freshName, PASSWORD, SASL_TLS_URL, USER, withKafka } from "./server.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const CONNECTION_STRING = "Endpoint=sb://test.example/;SharedAccessKeyName=test;SharedAccessKey=q8Zr/Tk2+Lm9xW==";
const LOGIN_MODULES = "org.apache.kafka.common.security";

/** The settings that each service documents for its clients. Both sides get the whole list, as from one properties file. */
const SERVICES: Record<string, Record<string, string | number | boolean>> = {
  "Confluent Cloud": {
    "sasl.mechanisms": "PLAIN",
    "sasl.username": USER,
    "sasl.password": PASSWORD,
    "session.timeout.ms": 45_000,
    "client.id": "ccloud-client",
    "client.dns.lookup": "use_all_dns_ips",
    acks: "all",
  },
  "Azure Event Hubs": {
    "sasl.mechanism": "PLAIN",
    "sasl.username": "$ConnectionString",
    "sasl.password": CONNECTION_STRING,
    "socket.keepalive.enable": true,
    "metadata.max.age.ms": 180_000,
    "connections.max.idle.ms": 180_000,
    "max.request.size": 1_000_000,
    retries: 2,
    "request.timeout.ms": 60_000,
    partitioner: "consistent_random",
    "enable.idempotence": false,
    "compression.codec": "none",
    "heartbeat.interval.ms": 3000,
    "session.timeout.ms": 30_000,
    "max.poll.interval.ms": 300_000,
  },
  "Amazon MSK with SCRAM": {
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.jaas.config": `${LOGIN_MODULES}.scram.ScramLoginModule required username="${USER}" password="${PASSWORD}";`,
  },
};

async function mqb(dir: TempDir, ...args: readonly string[]): Promise<void> {
  const command = [`${ROOT}/apps/cli/dist/mqb.cjs`, ...args, "--plugin", `${ROOT}/plugins/kafka`];
  await using running = runProcess({ args: command, cwd: dir.path, env: { HOME: dir.path } });
  const { code } = await running.ended;
  const output = running.stdout + running.stderr;
  expect(code, output).toBe(0);
  for (const secret of [PASSWORD, "q8Zr"]) expect(output).not.toContain(secret);
}

await withKafka(() => {
  it.each(Object.entries(SERVICES))("the client settings of %s pass the check and run", async (_, settings) => {
    await using dir = await TempDir.create();
    const [from, to, group] = [await topicWith([{ value: "a" }]), await topicWith([]), freshName()];
    const connection = {
      "bootstrap.servers": SASL_TLS_URL,
      "security.protocol": "SASL_SSL",
      "ssl.ca.location": CA_FILE,
    };
    const options = Object.entries({ ...connection, "group.id": group, ...settings });
    const route = {
      exit_on_empty: true,
      startup_timeout_ms: 60_000,
      input: { kafka: { topic: from, consumer_options: options } },
      output: { kafka: { topic: to, producer_options: options } },
    };
    await dir.write("config.yml", JSON.stringify({ routes: { route } }));

    await mqb(dir, "check", "--config", "config.yml");
    await mqb(dir, "run", "--config", "config.yml");
    expect(texts(await drain(kafka(to, { peek: true })))).toEqual(["a"]);
    expect(await committedTotal(group)).toBe(1);
  });
});
