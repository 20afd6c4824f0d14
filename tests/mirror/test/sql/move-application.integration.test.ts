import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { runCli, startCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { createDatabase } from "../../../sql/test/databases.ts";

const TIMEOUT = { timeout: 300_000 };
const POLL = { timeout: 120_000 };

const SHOP = `
CREATE SEQUENCE customer_ids;
CREATE SEQUENCE shared_ids INCREMENT 2;
CREATE SEQUENCE countdown INCREMENT -1;
CREATE SEQUENCE invoice_numbers START 1000;
CREATE SCHEMA billing;
CREATE SEQUENCE billing.standalone;
CREATE TABLE customers (id int PRIMARY KEY DEFAULT nextval('customer_ids'), name text, favorite bigint, changed timestamptz DEFAULT now());
CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int NOT NULL REFERENCES customers ON DELETE CASCADE,
  invoice text UNIQUE DEFAULT 'INV-' || nextval('invoice_numbers'), total int, doubled int GENERATED ALWAYS AS (2 * total) STORED);
ALTER TABLE customers ADD FOREIGN KEY (favorite) REFERENCES orders ON DELETE SET NULL;
CREATE TABLE billing.payments (id serial, region int, "order" bigint REFERENCES orders ON DELETE CASCADE, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
CREATE TABLE billing.north PARTITION OF billing.payments FOR VALUES IN (1);
CREATE TABLE billing.south PARTITION OF billing.payments DEFAULT;
CREATE TABLE refunds (id int PRIMARY KEY DEFAULT nextval('countdown'), payment int, region int,
  FOREIGN KEY (payment, region) REFERENCES billing.payments ON DELETE CASCADE);
CREATE TABLE audit (id int PRIMARY KEY DEFAULT nextval('shared_ids'), note text);
CREATE TABLE tags (id int PRIMARY KEY DEFAULT nextval('shared_ids'));
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changed = clock_timestamp(); INSERT INTO audit (note) VALUES (NEW.name); RETURN NEW; END';
CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON customers FOR EACH ROW EXECUTE FUNCTION touch();
CREATE MATERIALIZED VIEW totals AS SELECT sum(total) FROM orders;
CREATE PROCEDURE purchase() LANGUAGE sql AS $$
  INSERT INTO customers (name) VALUES (md5(random()::text));
  INSERT INTO orders (customer, total) VALUES (currval('customer_ids'), 5);
  UPDATE customers SET favorite = (SELECT max(id) FROM orders) WHERE id = currval('customer_ids');
  INSERT INTO billing.payments (region, "order") SELECT region, max(id) FROM orders, generate_series(1, 2) region GROUP BY region;
  INSERT INTO refunds (payment, region) VALUES (currval('billing.payments_id_seq'), (SELECT region FROM billing.payments ORDER BY id DESC LIMIT 1)), (99999, NULL);
  INSERT INTO tags DEFAULT VALUES;
  SELECT nextval('billing.standalone');
  DELETE FROM customers WHERE id % 3 = 0;
$$`;
const TABLES = ["customers", "orders", "billing.north", "billing.south", "refunds", "audit", "tags"];

it("moves a schema with foreign keys, triggers, partitions and sequences as the recipe says", TIMEOUT, async () => {
  const source = await createDatabase("postgres", "SELECT 1");
  const target = await createDatabase("postgres");
  await source.query(`DO $shop$ BEGIN ${SHOP}; END $shop$`);
  await source.query("CALL purchase()");
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const recipe = readFileSync(new URL("../../../../docs/copy/mirror-a-database.md", import.meta.url), "utf8");
  const section = recipe.slice(recipe.indexOf("## Move an application"));
  const [variables, dump, catchUp, setval] = Array.from(section.matchAll(/```sh(.*?)```/gs), ([, block]) =>
    block!.trim(),
  );
  const [drain, verify] = catchUp!.split(/\n */);
  const MIRROR = source.url.replace("postgres:", "postgres-cdc:") + /\?tables=[^']+/.exec(variables!)![0];
  const env: Record<string, string> = { SOURCE: source.url, TARGET: target.url, MIRROR };
  const argumentsOf = (line: string) =>
    line
      .split(" ")
      .slice(1)
      .map((word) => env[word.slice(2, -1)] ?? word);
  const shell = (script: string) => promisify(execFile)("sh", ["-c", script], { env: { ...process.env, ...env } });

  await shell(dump!);
  await using mirror = startCli(dir.path, "copy", MIRROR, target.url, WAIT_FOR_SLOT);
  const purchaseAndCount = async () => {
    await source.query("CALL purchase()");
    return (await target.query("SELECT id FROM tags")).length;
  };
  await Promise.race([mirror.ended, expect.poll(purchaseAndCount, POLL).toBeGreaterThan(0)]);
  process.kill(mirror.pid!, "SIGTERM");
  await mirror.ended;
  for (let i = 0; i < 6; i++) await source.query("CALL purchase()");

  for (const args of [[...argumentsOf(drain!), WAIT_FOR_SLOT], argumentsOf(verify!)]) {
    const result = await runCli(dir.path, ...args);
    expect(result.code, result.stdout + result.stderr).toBe(0);
  }
  await shell(setval!);
  for (const table of TABLES) {
    const select = `SELECT * FROM ${table} ORDER BY id`;
    expect(await target.query(select), table).toEqual(await source.query(select));
  }

  const [slot] = await source.query("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()");
  await expect
    .poll(() => source.query(`SELECT active FROM pg_replication_slots WHERE slot_name = '${slot}'`), POLL)
    .toEqual(["f"]);
  for (const statement of recipe.match(/^.*mqb_copy_….*;$/gm)!)
    await source.query(statement.replaceAll("mqb_copy_…", slot!));
  await target.query(/^DROP TABLE .*/m.exec(recipe)![0]);
  const leftInSource = `SELECT slot_name FROM pg_replication_slots WHERE database = '${source.name}' UNION SELECT pubname FROM pg_publication`;
  const leftInTarget = "SELECT tablename FROM pg_tables WHERE tablename LIKE 'mqb%'";
  expect(await source.query(leftInSource)).toEqual([]);
  expect(await target.query(leftInTarget)).toEqual([]);

  for (const database of [source, target]) await database.query("CALL purchase()");
  const newest =
    "SELECT max(id), max(invoice), currval('customer_ids'), currval('countdown'), currval('billing.standalone') FROM orders";
  expect(await target.query(newest)).toEqual(await source.query(newest));
});
