import { join } from "node:path";
import { type AdminServer, startAdminServer } from "@mqb/admin";
import { createHost, operations, type RunOptions } from "@mqb/host";
import { TempDir } from "@mqb/testkit";
import { chromium, type Page } from "playwright-core";
import { expect, it, onTestFinished } from "vitest";
import { createSchema, installation, requiredEnv, uniqueName } from "./support.ts";

const COUNT = 5000;

/** Every order violates one of three constraints. */
function orderOf(id: number): string {
  const total = [null, -id, id, id][id % 4];
  return JSON.stringify({ id, reference: `A-${id}`, customer: id % 4 < 2 ? "known" : `customer ${id}`, total });
}

/** Set `MQB_TEST_SCREENSHOTS` to a folder to inspect the page. */
async function expectFits(page: Page, name: string): Promise<void> {
  const folder = process.env["MQB_TEST_SCREENSHOTS"];
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 1800 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
    const error = await page.getByText("violates foreign key").first().boundingBox();
    expect(error!.width).toBeGreaterThan(200);
    for (const theme of folder ? ["dark", "light"] : []) {
      await page.evaluate(`document.documentElement.dataset.theme = "${theme}"`);
      await page.screenshot({ path: join(folder!, `${name}-${width}-${theme}.png`) });
    }
  }
}

it("finds one dead letter among 5,000 in Kafka, and replays it into PostgreSQL", async () => {
  const { url, schema, client } = await createSchema();
  await client.query(`
    CREATE TABLE customers (name text PRIMARY KEY);
    INSERT INTO customers VALUES ('known');
    CREATE TABLE orders (id int, reference text, customer text REFERENCES customers, total int NOT NULL CHECK (total > 0))`);
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const kafka = (topic: string) => ({ url: requiredEnv("MQB_TEST_KAFKA_URL"), topic: `${schema}-${topic}` });
  const hostOf = (route: object) => {
    const text = JSON.stringify({ routes: { orders: { ...route, startup_timeout_ms: 60_000 } } });
    return createHost({ installation, cwd: dir.path, environment: {}, source: { text } });
  };
  const controller = new AbortController();
  const options = { signal: controller.signal, metrics: false } as const;
  await dir.write("orders.jsonl", Array.from({ length: COUNT }, (_, index) => `${orderOf(index + 1)}\n`).join(""));
  const producer = hostOf({ input: { file: { path: "orders.jsonl", format: "raw" } }, output: { kafka: kafka("in") } });
  await producer.supervisor.run({ ...options, drain: true });

  const host = hostOf({
    input: { kafka: { ...kafka("in"), group_id: uniqueName(), start_from: "earliest" } },
    output: {
      sqlx: { url, table: `${schema}.orders`, columns: "auto" },
      middlewares: [{ dlq: { endpoint: { kafka: kafka("dead") } } }],
    },
  });
  let running!: Promise<void>;
  const server = await new Promise<AdminServer>((resolve, reject) => {
    const onLoaded: RunOptions["onLoaded"] = async (_, log) =>
      resolve(await startAdminServer(host, { address: "127.0.0.1:0", log }));
    running = host.supervisor.run({ ...options, onLoaded }).catch(reject);
  });
  onTestFinished(async () => {
    await server.close();
    controller.abort();
    await running;
  });
  const written = async () => (await host.execute(operations.routesList, {}))[0]?.messages["dead_lettered"];
  await expect.poll(written, { timeout: 300_000 }).toBe(COUNT);

  const browser = await chromium.connectOverCDP(requiredEnv("MQB_TEST_CHROMIUM_URL"), { timeout: 90_000 });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  const button = (name: string | RegExp) => page.getByRole("button", { name, exact: true });
  const shows = (text: string) => page.getByText(text).first().waitFor();
  await page.goto(`${server.url}#route=orders&tab=dead-letters`);
  await button("Replay all 5,000 messages…").waitFor();
  for (const cause of [/^2,500 .*foreign key/, /^1,250 .*not-null/, /^1,250 .*check constraint/])
    await button(cause).waitFor();
  await button("Next").click();
  await shows("Page 2 of 200");
  await expectFits(page, "all");

  await page.getByLabel("Search dead letters").fill("A-4242");
  await button("Search").click();
  await button("Replay 1 message…").waitFor();
  await page.locator("summary").click();
  await expectFits(page, "found");
  await client.query("INSERT INTO customers VALUES ('customer 4242')");
  await button("Replay this message").click();
  await shows("No dead letters match");
  const rows = async () => (await client.query("SELECT reference, total FROM orders ORDER BY id")).rows;
  expect(await rows()).toEqual([{ reference: "A-4242", total: 4242 }]);
  await page.goto(`${server.url}#`);
  await page.getByRole("link", { name: "4,999" }).click();
  expect((await host.execute(operations.metrics, {})).text).toContain('mqb_dead_letters_pending{route="orders"} 4999');

  await page.locator("summary").first().click();
  await button("Edit…").click();
  await page.getByLabel("Edited payload").fill('{"id":1,"reference":"edited","customer":"known","total":1}');
  await button("Replay with this payload").click();
  await button("Replay all 4,998 messages…").waitFor();
  expect((await rows())[0]).toEqual({ reference: "edited", total: 1 });

  await page.getByLabel("Select this page").check();
  await button("Discard 25 selected…").click();
  await expectFits(page, "discard");
  await button("Discard 25 messages").click();
  await button("Replay all 4,973 messages…").waitFor();
  await button(/foreign key/).click();
  await button(/^Replay all 2,4\d\d messages/).waitFor();
  await button(/^Discard all 2,4/).click();
  await button(/^Discard 2,4\d\d messages$/).click();
  await shows("No dead letters match");
  await button("Show all causes").click();
  await button(/not-null/).waitFor();
  expect(await button(/foreign key/).count()).toBe(0);
});
