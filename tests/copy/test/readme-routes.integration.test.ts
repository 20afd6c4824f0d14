/** Runs the routes of the README that need servers. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { kafkaTopic, URLS } from "./clients.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, ROOT } from "./shell.ts";

const postgres = await postgresDatabase();
const README = readFileSync(`${ROOT}/README.md`, "utf8");

/** Saves the README's route as `mqb.yaml`, with a name and a topic of its own. */
async function prepare(route: string, api = "") {
  const name = uniqueName();
  const topic = await kafkaTopic(name);
  const shell = await createShell({ DATABASE_URL: postgres.url });
  const [yaml = ""] = new RegExp(`^routes:\\n  ${route}:\\n[^\`]*`, "m").exec(README) ?? [];
  await shell.dir.write(
    "mqb.yaml",
    yaml
      .replace(`${route}:`, `${name}:`)
      .replace("kafka://localhost:9092/orders", `${URLS.KAFKA}/${name}`)
      .replace("https://api.example", api),
  );
  return { ...shell, name, topic };
}

it("stores a failing order with its successor, and ships the others", async () => {
  const shipped: number[] = [];
  const api = createServer((request, response) => {
    void json(request).then((body) => {
      const { order_id } = body as { order_id: number };
      if (order_id !== 1) shipped.push(order_id);
      response.writeHead(order_id === 1 ? 500 : 204).end();
    });
  });
  await once(api.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => api[Symbol.asyncDispose]());
  const { name, topic, start } = await prepare("ship", `http://127.0.0.1:${(api.address() as AddressInfo).port}`);

  const mqb = start("mqb run");
  await topic.publish(['{"order_id":1}', '{"order_id":1}', '{"order_id":2}']);

  const query = `SELECT message_key, attempts FROM mqb_retry_${name} WHERE attempts >= 0 ORDER BY attempts DESC`;
  await expect.poll(() => postgres.run(query)).toEqual(["1,2", "1,0"]);
  await expect.poll(() => shipped).toEqual([2]);
  expect(await mqb.kill("SIGTERM")).toMatchObject({ code: 0 });
});

it("totals the orders of each country and minute, and corrects a row for a late order", async () => {
  const { topic, succeed } = await prepare("sales");
  const created_at = new Date(Date.now() - 600_000).toISOString();
  const order = (country: string, total: number) => JSON.stringify({ created_at, country, total });
  const rows = () => postgres.run("SELECT country, orders, revenue FROM sales ORDER BY country");

  await topic.publish([order("DE", 5), order("FR", 6), order("DE", 7)]);
  await succeed("mqb run --drain");
  expect(await rows()).toEqual(["DE,2,12.0", "FR,1,6.0"]);

  await topic.publish([order("FR", 1)]);
  await succeed("mqb run --drain");
  expect(await rows()).toEqual(["DE,2,12.0", "FR,2,7.0"]);
});
