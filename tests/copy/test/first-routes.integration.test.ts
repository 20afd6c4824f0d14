/** Runs the broker routes of the README and of Getting started. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { kafkaTopic, URLS } from "./clients.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { commandsOf, createShell, ROOT } from "./shell.ts";

const postgres = await postgresDatabase();

const routeOf = (page: string) => /^```yaml\n(.*?)^```/ms.exec(readFileSync(`${ROOT}/${page}`, "utf8"))?.[1] ?? "";

it("the README's route keeps the last version of each paid order", async () => {
  const name = uniqueName();
  const topic = await kafkaTopic(name);
  const { dir, start, succeed } = await createShell({ DATABASE_URL: postgres.url });
  const route = routeOf("README.md").replace("kafka://localhost:9092/orders", `${URLS.KAFKA}/${name}`);
  await dir.write("mqb.yaml", route.replace("paid_orders", name));
  const rows = () => postgres.run("SELECT id, total FROM orders");

  const mqb = start("mqb run");
  await topic.publish(['{"id":1,"status":"paid","total":5}', '{"id":2,"status":"open","total":6}', "not JSON"]);
  await expect.poll(rows).toEqual(["1,5"]);
  await topic.publish(['{"id":1,"status":"paid","total":7}']);
  await expect.poll(rows).toEqual(["1,7"]);

  await expect.poll(async () => (await succeed("cat rejected.jsonl")).stdout).toContain("not JSON");
  expect(await mqb.kill("SIGTERM")).toMatchObject({ code: 0 });
});

it("the route of Getting started stores a payment and keeps an invalid message", async () => {
  const page = "docs/start/getting-started.md";
  const stream = `${URLS.REDIS}?stream=${uniqueName()}`;
  const adapt = (text: string) => text.replace("redis://localhost:6379?stream=payments", stream);
  const [run = "", send = "", print = "", listLetters = ""] = commandsOf(page).slice(-4).map(adapt);
  const { dir, start, succeed } = await createShell();
  await dir.write("payments.yaml", adapt(routeOf(page)));

  const mqb = start(run);
  await mqb.line(/Started 1 of 1 /);
  await succeed(send);

  await expect.poll(async () => (await succeed(print)).lines).toEqual(['{"id":1,"amount":250}']);
  await expect.poll(async () => (await succeed(listLetters)).stdout).toContain("MQB_");
  expect(await mqb.kill("SIGINT")).toMatchObject({ code: 0 });
});
