import { expect, it } from "vitest";
import { kafkaTopic, mqttBroker, URLS } from "./clients.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell } from "./shell.ts";

const database = await postgresDatabase();

const READING = '{"at":"2026-01-01T00:00:01Z","sensor":"a"}';
const WINDOW = "window?every=1m&time=at&key=sensor&fields.n=count";

it("a copy from Kafka needs no store without --resume, and continues its totals with one", async () => {
  const name = uniqueName();
  const topic = await kafkaTopic(name);
  await topic.publish([READING, READING]);
  const { succeed } = await createShell({ KAFKA: URLS.KAFKA, PG: database.url });

  const { lines } = await succeed(`mqb copy "$KAFKA/${name}|${WINDOW}" - --drain`);
  expect(lines).toEqual(['{"window_start":"2026-01-01T00:00:00Z","sensor":"a","n":2}']);

  const resumed = `mqb copy "$KAFKA/${name}|${WINDOW}&store=$PG" "$PG?table=totals&key=window_start,sensor" --drain --resume`;
  await succeed(resumed);
  await topic.publish([READING]);
  await succeed(resumed);
  expect(await database.run("SELECT sensor, n FROM totals")).toEqual(["a,3"]);
});

it("a copy from MQTT needs no store", async () => {
  const name = uniqueName();
  const publish = await mqttBroker(name);
  const { start } = await createShell({ MQTT: URLS.MQTT });

  const running = start(`mqb copy "$MQTT/${name}|window?every=100ms&grace=0s&key=sensor&fields.n=count" -`);
  // Messages that are published before it has subscribed are not delivered.
  const publishAndRead = async (): Promise<string> => {
    await publish(name, [READING]);
    return running.stdout;
  };
  await expect.poll(publishAndRead, { timeout: 60_000 }).toMatch(/"sensor":"a","n":\d+}/);
});

it("mqb doctor probes the step's table in PostgreSQL", async () => {
  const { dir, succeed } = await createShell({ PG: database.url });
  const steps = [{ window: { every: "1m", fields: { n: "count" }, store: "${PG}" } }];
  await dir.write("in.jsonl", "");
  await dir.write(
    "mqb.yaml",
    JSON.stringify({ routes: { "per-minute": { from: "in.jsonl", steps, to: "out.jsonl", on_error: "drop" } } }),
  );

  expect((await succeed("mqb doctor")).stdout).toContain("the table mqb_window_per_minute will be created");
  await succeed("mqb run --drain");
  expect((await succeed("mqb doctor")).stdout).toContain("the table mqb_window_per_minute exists");
});
