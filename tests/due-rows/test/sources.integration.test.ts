import { appendFileSync } from "node:fs";
import { AMQPClient } from "@cloudamqp/amqp-client";
import { eventually, FaultProxy } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase } from "./postgres.ts";
import { createProject, groupBy, jsonLines, linesOf, readings, server, uniqueName, WINDOW } from "./project.ts";

const PATIENT = { timeout: 120_000, interval: 100 };

function mqttTopic(): string {
  const { MQB_TEST_MQTT_USERNAME: username, MQB_TEST_MQTT_PASSWORD: password } = process.env;
  return `${server("MQTT")}/${uniqueName()}?username=${username}&password=${password}`;
}

async function behindProxy(url: string) {
  const target = new URL(url);
  const proxy = await FaultProxy.to({ host: target.hostname, port: Number(target.port) });
  onTestFinished(() => proxy.close());
  target.port = `${proxy.address.port}`;
  return { proxy, target: target.href };
}

it("turns MQTT readings into one row per sensor and minute, although the source then goes idle", async () => {
  const [project, topic] = [await createProject(), mqttTopic()];
  const window = { ...WINDOW, grace: "5s", store: "sqlite:windows.db" };
  await project.configure({
    [uniqueName()]: { from: topic, steps: [{ window }], to: "out.jsonl", dead_letter: "late.jsonl" },
  });
  await project.serve().line(/a crash counts the unacknowledged messages again/);

  const all = readings(300, 3);
  await project.send(topic, all);

  await expect.poll(() => linesOf(project.read("out.jsonl")), PATIENT).toEqual(groupBy(all));
  expect(project.read("late.jsonl")).toEqual([]);
});

it("groups by the clock without a time, and keeps the unsent rows through a restart", async () => {
  const [project, topic] = [await createProject(), mqttTopic()];
  const name = uniqueName();
  const window = { every: "1s", fields: { n: "count" }, grace: "5s", store: "sqlite:windows.db" };
  await project.configure({ [name]: { from: topic, steps: [{ window }], to: "out.jsonl", on_error: "drop" } });
  const first = project.serve();
  await first.line(/window keeps its rows/);
  const startedAt = Math.floor(Date.now() / 1000) * 1000;
  await project.send(topic, readings(50, 1));
  await first.kill("SIGTERM");
  project.serve();

  const total = () => project.read("out.jsonl").reduce((sum, { n }) => sum + Number(n), 0);
  await expect.poll(total, PATIENT).toBe(50);
  for (const row of project.read("out.jsonl"))
    expect(Date.parse(String(row.window_start))).toBeGreaterThanOrEqual(startedAt);
});

it("counts a queue's messages once while the target keeps losing its connection", async () => {
  const [project, database] = [await createProject(), await createDatabase()];
  const queue = `${server("RABBITMQ")}?queue=${uniqueName()}&no_declare_queue=false`;
  const { proxy, target } = await behindProxy(`${database.url}?table=totals&key=window_start,sensor`);

  const all = readings(6000, 30);
  await project.send(queue, all.slice(0, 1000));
  const window = { ...WINDOW, grace: "0s", store: "sqlite:windows.db" };
  await project.configure({ r: { from: queue, steps: [{ window }], to: target, dead_letter: "late.jsonl" } });
  const mqb = project.serve();
  const count = (pattern: RegExp) => (mqb.stdout + mqb.stderr).match(pattern)?.length ?? 0;
  await eventually(async () => (await database.select("SELECT 1 FROM totals")).length > 0, "the first rows");

  for (let from = 1000; from < all.length; from += 1000) {
    const before = count(/retrying/g);
    await proxy.refuse("reset");
    proxy.disconnect();
    await project.send(queue, all.slice(from, from + 1000));
    await eventually(() => count(/retrying/g) > before, "an outage");
    await proxy.accept();
    await eventually(() => count(/recovered/g) >= from / 1000, "the recovery");
  }

  await expect.poll(async () => linesOf(await database.select("SELECT * FROM totals")), PATIENT).toEqual(groupBy(all));
  expect(project.read("late.jsonl")).toEqual([]);
});

it("aggregate counts new messages of a queue that equal those before an outage", async () => {
  const [project, database] = [await createProject(), await createDatabase()];
  const name = uniqueName();
  const queue = `${server("RABBITMQ")}?queue=${name}`;
  const steps = [
    { aggregate: { key: "k", into: "s", fields: { n: "count" } } },
    { edit: { compute: { n: "s.n" }, remove: "s" } },
  ];
  const { proxy, target } = await behindProxy(`${database.url}?table=totals&key=k`);
  await project.configure({ r: { from: queue, steps, to: target } });
  const counted = async () => Number((await database.select<{ n: string }>("SELECT n FROM totals"))[0]?.n);
  // mqb itself would give each message an id.
  const client = await new AMQPClient(server("RABBITMQ")).connect();
  onTestFinished(() => client.close());
  const channel = await client.channel();
  await channel.queueDeclare(name, { durable: true });
  const mqb = project.serve();

  const send = async () => {
    for (let n = 0; n < 10; n++) await channel.basicPublish("", name, '{"k":"a"}');
  };

  await send();
  await expect.poll(counted, PATIENT).toBe(10);
  await proxy.refuse("reset");
  proxy.disconnect();
  await send();
  await mqb.line(/retrying/);
  await proxy.accept();
  await send();

  await expect.poll(counted, PATIENT).toBe(30);
});

it("follows a file with the default store, and is not held up by an incomplete last line", async () => {
  const project = await createProject();
  const all = readings(400, 4);
  await project.folder.write("in.jsonl", jsonLines(all.slice(0, 200)));
  const steps = [{ window: { ...WINDOW, grace: "1s" } }];
  await project.configure({ r: { from: "in.jsonl", steps, to: "out.jsonl", dead_letter: "late.jsonl" } });

  const first = project.serve();
  await expect.poll(() => linesOf(project.read("out.jsonl")), PATIENT).toEqual(groupBy(all.slice(0, 200)));
  await first.kill("SIGTERM");
  appendFileSync(project.folder.file("in.jsonl"), `${jsonLines(all.slice(200))}{"at":`);
  project.serve();

  await expect.poll(() => linesOf(project.read("out.jsonl")), PATIENT).toEqual(groupBy(all));
});

it("does not call the counts exact if a cursor's rows cannot be told apart", async () => {
  const [project, database] = [await createProject(), await createDatabase()];
  await database.query("CREATE TABLE readings AS SELECT now() - interval '1 hour' AS at, 's' AS sensor, 1 AS value");
  const from = `${database.url}?table=readings&cursor_column=at`;
  await project.configure({ r: { from, steps: [{ window: WINDOW }], to: "out.jsonl", on_error: "drop" } });

  const { output } = await project.succeed("run", "--drain");

  expect(output).toContain("a crash counts the unacknowledged messages again");
  expect(project.read("out.jsonl")).toMatchObject([{ n: 1 }]);
});

it("counts a JetStream message once after kill -9", async () => {
  const [project, database] = [await createProject(), await createDatabase()];
  const name = uniqueName();
  const stream = `${server("NATS")}/${name}.readings?stream=${name}`;
  const all = readings(6000, 10);
  await project.send(stream, all);
  const steps = [
    { limiter: { messages_per_second: 2000 } },
    { window: { ...WINDOW, grace: "1s", store: database.url } },
  ];
  await project.configure({ [name]: { from: stream, steps, to: "out.jsonl", dead_letter: "late.jsonl" } });

  const first = project.serve();
  await first.line(/counts are exact/);
  await eventually(async () => (await database.countedBy(name)) >= 1000, "the first counts");
  await first.kill();
  project.serve();

  await expect.poll(() => linesOf(project.read("out.jsonl")), PATIENT).toEqual(groupBy(all));
  expect(project.read("late.jsonl")).toEqual([]);
});
