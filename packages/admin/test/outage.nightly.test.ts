import { randomUUID } from "node:crypto";
import { FaultProxy } from "@mqb/testkit";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { expectFits, openPage } from "./console/browser.ts";
import { serveConfiguration } from "./support.ts";

const { MQB_TEST_POSTGRES_URL = "", MQB_TEST_KAFKA_URL } = process.env;
const WAIT = { timeout: 120_000, interval: 500 };

const CONFIGURATION = `# The shop's routes. The passwords come from the environment.
routes:
  checkout:
    input:
      static: '{"id":\${gen:counter},"store":\${gen:random(1,12)}}'
      middlewares:
        - limiter: { messages_per_second: 20 }
    output:
      kafka: { url: "\${KAFKA_URL}", topic: "\${TOPIC}" }
    batch_size: 4

  orders:
    description: Stores the orders for reporting.
    input:
      kafka: { url: "\${KAFKA_URL}", topic: "\${TOPIC}", group_id: "\${TOPIC}" }
    output:
      sqlx: { url: "\${ORDERS_URL}", table: orders, columns: auto }
      middlewares:
        # An order that violates a constraint must not block the others.
        - dlq: { endpoint: { file: { path: dead.jsonl } } }

  shop-mirror:
    input:
      postgres_cdc: { url: "\${SHOP_URL}", tables: "*", slot_name: "\${SLOT}", checkpoint_store: position.json }
    output:
      sqlx: { url: "\${MIRROR_URL}", auto_create_table: true }
`;

async function query(url: string, sql: string): Promise<unknown[]> {
  const client = new pg.Client(url);
  await client.connect();
  return await client
    .query(sql)
    .then(({ rows }) => rows)
    .finally(() => void client.end());
}

/** Creates a database, and a proxy in front of it. */
async function database(name: string) {
  await query(MQB_TEST_POSTGRES_URL, `CREATE DATABASE ${name}`);
  const url = new URL(name, MQB_TEST_POSTGRES_URL);
  const proxy = await FaultProxy.to({ host: url.hostname, port: Number(url.port) });
  onTestFinished(async () => {
    await proxy.close();
    await expect.poll(() => query(MQB_TEST_POSTGRES_URL, `DROP DATABASE ${name} WITH (FORCE)`), WAIT).toEqual([]);
  });
  return { url: url.href, proxy, proxied: url.href.replace(`:${url.port}/`, `:${proxy.address.port}/`) };
}

it("shows a mirror's first copy, and a lag that grows while the sink is down", async () => {
  const id = randomUUID().slice(0, 8);
  const [shop, mirror, reports] = [
    await database(`shop_${id}`),
    await database(`mirror_${id}`),
    await database(`reports_${id}`),
  ];
  await query(reports.url, "CREATE TABLE orders (id bigint, store integer CHECK (store > 0))");
  for (const [table, count] of Object.entries({ countries: 200, customers: 100_000, invoices: 5000 })) {
    await query(shop.url, `CREATE TABLE ${table} (id integer PRIMARY KEY, name text)`);
    await query(shop.url, `INSERT INTO ${table} SELECT n, md5(n::text) FROM generate_series(1, ${count}) n`);
    await query(shop.url, `ANALYZE ${table}`);
  }

  // The copy takes more than a minute at this rate.
  mirror.proxy.slow(40_000);
  const { url } = await serveConfiguration(CONFIGURATION, {
    KAFKA_URL: MQB_TEST_KAFKA_URL,
    TOPIC: `orders-${id}`,
    SLOT: `shop_${id}`,
    SHOP_URL: shop.url,
    MIRROR_URL: mirror.proxied,
    ORDERS_URL: reports.proxied,
  });
  const { page, rows, click, shows } = await openPage(`${url}#route=shop-mirror`);
  const table = (name: string) => page.locator(".mirrored", { hasText: `public.${name}` }).textContent();
  const copied = async () => numberIn(/([\d,]+) of about 100,000 rows/.exec(`${await table("customers")}`)?.[1]);
  await expect.poll(copied, WAIT).toBeGreaterThan(0);
  await expect.poll(copied, WAIT).toBeGreaterThan(await copied());
  expect(await table("countries")).toContain("Copied");
  expect(await table("invoices")).toMatch(/WaitingAbout 5,000 rows/);
  await expectFits(page, "shop-mirror");
  mirror.proxy.slow(undefined);
  await shows("3 of 3 tables copied");
  expect(await query(mirror.url, "SELECT count(*) FROM customers")).toEqual([{ count: "100000" }]);

  await page.goto(`${url}#route=orders&tab=tap`);
  await page.getByLabel("Filter").fill('"store":7}');
  await click("button", "Filter");
  await expect.poll(() => rows.count(), WAIT).toBeGreaterThan(2);
  for (const row of await rows.allTextContents()) expect(row).toContain('"store":7}');
  await expectFits(page, "shop-tap");
  await click("link", "Send a message");
  await page.getByLabel("Payload").fill('{"id":0,"store":0}');
  await click("button", "Send");
  await shows("Dead-lettered");
  await expectFits(page, "shop-send");
  await click("link", "Dead letters");
  await shows("violates check constraint");
  await expectFits(page, "shop-dead-letters");

  await click("link", "Overview");
  await reports.proxy.refuse();
  reports.proxy.disconnect();
  await shows(/The target has been failing since/);
  await shows(/Next retry in/);
  await shows("1 route failing");
  expect(await page.locator(".step.failing").textContent()).toMatch(/^target.*postgres:.* orders$/);
  const chart = (name: string) => page.getByRole("region", { name, exact: true }).locator("header").textContent();
  const lag = async () => numberIn(/([\d.]+K?) messages/.exec(`${await chart("Lag")}`)?.[1]);
  await expect.poll(lag, WAIT).toBeGreaterThan(100);
  await expect.poll(lag, WAIT).toBeGreaterThan((await lag()) + 300);
  expect(await chart("Oldest undelivered")).toMatch(/\d\d s|min/);
  await expectFits(page, "shop-outage");
  await click("link", "Routes");
  await page.getByRole("row", { name: /orders.*Unhealthy since.* behind/ }).waitFor();
  await expectFits(page, "shop-routes");

  await reports.proxy.accept();
  await click("link", "orders");
  await shows(/^Healthy$/);
  await expect.poll(lag, WAIT).toBeLessThan(100);
  await click("link", "Configuration");
  await shows("Valid: 3 routes");
  const editor = page.getByLabel("Configuration in YAML");
  expect(await editor.inputValue()).toBe(CONFIGURATION);
  await editor.fill(CONFIGURATION.replace("batch_size: 4", "batch_size: 8"));
  await shows(/^Draft$/);
  await shows("Valid: 3 routes");
  await expectFits(page, "shop-configuration");
  expect(await page.getByText("plain text").count()).toBe(0);
});

function numberIn(text = "NaN"): number {
  return Number.parseFloat(text.replaceAll(",", "")) * (text.endsWith("K") ? 1000 : 1);
}
