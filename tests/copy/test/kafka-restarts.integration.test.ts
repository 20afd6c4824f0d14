import { randomUUID } from "node:crypto";
import kafkajs from "kafkajs";
import { expect, it, onTestFinished } from "vitest";
import { createShell, serverUrl } from "./shell.ts";

const URL = serverUrl("KAFKA");
const OUTPUT = "{file: {path: out.jsonl, format: raw}}";

async function setUp() {
  const topic = randomUUID();
  const shell = await createShell({ TOPIC: `kafka://${URL}/${topic}` });
  const admin = new kafkajs.Kafka({ brokers: [URL], logLevel: kafkajs.logLevel.NOTHING }).admin();
  onTestFinished(() => admin.disconnect());
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }], waitForLeaders: false });

  async function send(...ids: number[]): Promise<void> {
    await shell.dir.write("in.jsonl", ids.map((id) => `${id}\n`).join(""));
    await shell.succeed('mqb copy in.jsonl "$TOPIC"');
  }
  const delivered = async () => (await shell.dir.read("out.jsonl").catch(() => "")).match(/\d+/g)?.map(Number);
  return { topic, shell, admin, send, delivered };
}

it("continues a long-form route without a group after its process was killed", async () => {
  const { topic, shell, send, delivered } = await setUp();
  await shell.dir.write("mqb.yaml", `r: {input: {kafka: {url: "${URL}", topic: ${topic}}}, output: ${OUTPUT}}`);
  await send(0);

  const first = shell.start("mqb run --no-ui");
  await expect.poll(() => shell.dir.read(".mqb/mqb-route-r/kafka-group.json")).toContain(topic);
  await send(1);
  await expect.poll(delivered).toEqual([1]);
  await first.kill("SIGKILL");

  await send(2);
  const second = shell.start("mqb run --no-ui");
  await send(3);
  // A crash may repeat a record.
  await expect.poll(async () => [...new Set(await delivered())]).toEqual([1, 2, 3]);
  expect(second.stderr).not.toMatch(/warn/i);
});

it.each([
  ["the short form", 'r: {from: "kafka://URL/TOPIC?group_id=TOPIC", to: out.jsonl}', "mqb run --drain"],
  [
    "the long form",
    `r: {input: {kafka: {url: "URL", topic: TOPIC, group_id: TOPIC}}, output: ${OUTPUT}}`,
    "mqb run --drain",
  ],
  ["a copy", "", 'mqb copy "$TOPIC?group_id=TOPIC" out.jsonl --drain --append'],
])("exits with 1 once if Kafka has deleted unread records, in %s", async (_, config, command) => {
  const { topic, shell, admin, send, delivered } = await setUp();
  const own = (text: string): string => text.replaceAll("URL", URL).replace(/(?<!\$)TOPIC/g, topic);
  await shell.dir.write("mqb.yaml", own(config));
  await send(0);
  await shell.succeed(own(command));

  await send(1, 2, 3, 4, 5, 6, 7, 8, 9);
  await admin.fetchTopicOffsets(topic);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "8" }] });
  const { code, stderr } = await shell.run(own(command));
  expect(stderr).toContain("offset 1 is out of range, so reading continues at 8");
  expect(code).toBe(1);

  await shell.succeed(own(command));
  expect(await delivered()).toEqual([0, 8, 9]);
});
