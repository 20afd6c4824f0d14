import { randomUUID } from "node:crypto";
import { eventually } from "@mqb/testkit";
import { connectAsync } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/mqtt");
const login = `${process.env["MQB_TEST_MQTT_USERNAME"]}:${process.env["MQB_TEST_MQTT_PASSWORD"]}`;
const MQTT = serverUrl("MQTT").replace("//", `//${login}@`);
const MQTT2 = serverUrl("MQTT_SPARE");
lockServer("mosquitto-spare");

/** A shell whose commands use a unique first topic level and client id. */
async function setUp() {
  const id = randomUUID();
  const shell = await createShell({ MQTT, MQTT2 });
  const own = (text: string): string => text.replace(/(?<=\$MQTT2?\/)/g, `${id}/`).replace("=archive", `=${id}`);
  /** A plain client that records `topic payload` below that level, and deletes its retained messages afterward. */
  async function watch(url: string) {
    const client = await connectAsync(url, { protocolVersion: 5, reconnectPeriod: 0 });
    const lines: string[] = [];
    const topics = new Set<string>();
    client.on("message", (topic, payload, { retain }) => {
      topics.add(topic);
      lines.push(`${topic.slice(id.length + 1)} ${payload}${retain ? " (retained)" : ""}`);
    });
    await client.subscribeAsync(`${id}/#`, { qos: 1, rap: true });
    onTestFinished(async () => {
      for (const topic of [...topics]) await client.publishAsync(topic, "", { qos: 1, retain: true });
      await client.endAsync();
    });
    const publish = (topic: string, text: string, retain = false) =>
      client.publishAsync(`${id}/${topic}`, text, { qos: 1, retain });
    return { lines, publish, count: (n: number) => eventually(() => lines.length >= n, `${n} messages`, 30_000) };
  }
  return { id, shell, own, watch };
}

it("publishes retained messages, and reads them again without leaving a session", async () => {
  const { shell, own, watch } = await setUp();
  const broker = await watch(MQTT);
  await shell.dir.write("readings.csv", "id,celsius\na,20\n");
  await shell.succeed(own(command("readings.csv")));
  await broker.count(1);
  const reading = /^sensors\/a\/temperature (\{.*\}) \(retained\)$/.exec(broker.lines[0]!)![1]!;
  await shell.succeed(own(`mqb copy "$MQTT/sensors/+/temperature" 'readings.jsonl?format=raw' --peek`));
  expect(await shell.dir.read("readings.jsonl")).toBe(`${reading}\n`);

  await broker.publish("sensors/b", "while no copy runs");
  const following = shell.start(own('mqb copy "$MQTT/sensors/#" -'));
  await eventually(() => following.stdout !== "", "the retained message", 30_000);
  await broker.publish("sensors/b", "new");
  await eventually(() => following.stdout.includes("new"), "the new message");
  expect(following.stdout).toBe(`${reading}\nnew\n`);
});

it("saves messages with their topics and retain flags, and restores them", async () => {
  const { id, shell, own, watch } = await setUp();
  const [a, b] = [await watch(MQTT), await watch(MQTT2)];
  await a.publish("sensors/lamp", "on", true);
  await shell.succeed(own(command("state.jsonl --drain")));
  const saved = await shell.dir.read("state.jsonl");
  const live = { ...JSON.parse(saved), metadata: { "mqb.mqtt.topic": `${id}/sensors/bell` } };
  await shell.dir.write("state.jsonl", `${saved}${JSON.stringify(live)}\n`);
  await shell.succeed(command("copy state.jsonl"));
  await b.count(2);
  expect(b.lines).toEqual(["sensors/lamp on (retained)", "sensors/bell on"]);
});

it("deletes the retained messages of a tree", async () => {
  const { id, shell, own, watch } = await setUp();
  const broker = await watch(MQTT);
  for (const topic of ["old/a", "old/b/c", "kept"]) await broker.publish(topic, "on", true);
  const { stdout } = await shell.succeed(
    `mqb copy "$MQTT/${id}/old/#" "$MQTT/\\\${metadata:topic}?retain=true&payload=" --drain`,
  );
  expect(stdout).toContain("copied 2 ");
  expect((await shell.succeed(own('mqb copy "$MQTT/#" - --drain'))).lines).toEqual(["on"]);
  await broker.count(5);
  expect(broker.lines.slice(3).sort()).toEqual(["old/a  (retained)", "old/b/c  (retained)"]);
});

it("sets MQTT 5 properties from the rows", async () => {
  const { id, shell } = await setUp();
  const client = await connectAsync(MQTT2, { protocolVersion: 5, reconnectPeriod: 0 });
  onTestFinished(() => client.endAsync());
  await client.subscribeAsync(id, { qos: 1 });
  const received = new Promise((resolve) => client.once("message", (_topic, _payload, packet) => resolve(packet)));
  await shell.dir.write("in.jsonl", '{"id":7}\n');
  await shell.succeed(
    `mqb copy in.jsonl '${MQTT2}/${id}?headers.n=\${payload:id}&content_type=a/b&message_expiry=600'`,
  );
  expect(await received).toMatchObject({
    properties: { userProperties: { n: "7" }, contentType: "a/b", messageExpiryInterval: expect.any(Number) },
  });
});

it("collects the messages of a persistent session, which cannot be peeked", async () => {
  const { id, shell, own, watch } = await setUp();
  const broker = await watch(MQTT);
  const collect = own('mqb copy "$MQTT/sensors/#?client_id=archive" archive.jsonl --drain --append');
  expect((await shell.succeed(collect)).stderr).toContain(`removes the messages from the session "${id}"`);
  await broker.publish("sensors/a", "1");
  const peek = await shell.run(own('mqb copy "$MQTT/sensors/#?client_id=archive" - --peek'));
  expect(peek).toMatchObject({ stdout: "", stderr: expect.stringContaining("remove client_id") });
  await shell.succeed(collect);
  expect(JSON.parse(await shell.dir.read("archive.jsonl"))).toMatchObject({
    payload: "1",
    metadata: { "mqb.mqtt.topic": `${id}/sensors/a` },
  });
});

it("check and doctor say that MQTT 3.1.1 cannot prevent an echo between processes", async () => {
  const { shell } = await setUp();
  const input = { mqtt: { url: MQTT2, topic: "t/#" } };
  await shell.dir.write(
    "c.yml",
    JSON.stringify({ routes: { r: { input, output: { mqtt: { url: MQTT, topic: "#", protocol: "v3" } } } } }),
  );
  for (const name of ["check", "doctor"]) {
    const { stdout, stderr } = await shell.succeed(`mqb ${name} -c c.yml`);
    expect(stdout + stderr).toContain("endless echo");
  }
});

it("bridges two brokers in both directions without an echo", async () => {
  const { shell, own, watch } = await setUp();
  const [a, b] = [await watch(MQTT), await watch(MQTT2)];
  await a.publish("sensors/a", "a", true);
  await shell.succeed(own('mqb copy "$MQTT/sensors/#" "$MQTT2/site-1/sensors/#" --drain'));
  await b.publish("sensors/b", "b", true);
  shell.start(own(command('mqb copy "$MQTT/sensors/#" "$MQTT2"')));
  shell.start(own(command('mqb copy "$MQTT2/sensors/#" "$MQTT"')));
  await Promise.all([a.count(2), b.count(3)]);
  // Each direction keeps its order, so an echo would arrive before the next message.
  for (const [n, from] of [a, a, b, a, b].entries()) {
    await from.publish("sensors/x", "on");
    await Promise.all([a.count(3 + n), b.count(4 + n)]);
  }
  const expected = ["sensors/a a (retained)", "sensors/b b (retained)", ...Array<string>(5).fill("sensors/x on")];
  expect(a.lines.sort()).toEqual(expected);
  expect(b.lines.sort()).toEqual([...expected, "site-1/sensors/a a (retained)"]);
});

it("stops following at a message whose template cannot be resolved", async () => {
  const { shell, own, watch } = await setUp();
  await (await watch(MQTT)).publish("sensors/a", "{}", true);
  const { code, stderr } = await shell.run(
    own(`mqb copy "$MQTT/sensors/#" "$MQTT2/"'\${metadata:topic}/\${payload:room}'`),
  );
  expect([code, stderr]).toEqual([1, expect.stringContaining('needs the field "room"')]);
});
