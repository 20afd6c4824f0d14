import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { runCli, startCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { createDatabase, drain } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { switchMirror } from "./switchover.ts";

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

it("migrates a schema with foreign keys, triggers, partitions and sequences as the recipe says", TIMEOUT, async () => {
  const source = await createDatabase("postgres", "SELECT 1");
  const target = await createDatabase("postgres");
  await source.query(`DO $shop$ BEGIN ${SHOP}; END $shop$`);
  await source.query("CALL purchase()");
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const recipe = readFileSync(new URL("../../../../docs/copy/migrate-a-database.md", import.meta.url), "utf8");
  const [variables, dump, copy, switchover] = Array.from(recipe.matchAll(/```sh\n(.*?)\n```/gs), ([, block]) => block!);
  const MIRROR = source.url.replace("postgres:", "postgres-cdc:") + /\?tables=[^']+/.exec(variables!)![0];
  const env: Record<string, string> = { SOURCE: source.url, TARGET: target.url, MIRROR };
  const argumentsOf = (line: string) =>
    line
      .split(" ")
      .slice(1)
      .map((word) => env[word.slice(2, -1)] ?? word);
  const switchOver = () => runCli(dir.path, ...argumentsOf(switchover!), "--quiet-secs", "0");

  await promisify(execFile)("sh", ["-c", dump!], { env: { ...process.env, ...env } });
  await using mirror = startCli(dir.path, ...argumentsOf(copy!), WAIT_FOR_SLOT);
  const purchaseAndCount = async () => {
    await source.query("CALL purchase()");
    return (await target.query("SELECT id FROM tags")).length;
  };
  await Promise.race([mirror.ended, expect.poll(purchaseAndCount, POLL).toBeGreaterThan(0)]);
  for (let i = 0; i < 6; i++) await source.query("CALL purchase()");
  await source.query("INSERT INTO tags VALUES (5000)");

  const result = await switchOver();
  expect(result.code, result.stdout + result.stderr).toBe(0);
  expect(result.stdout).toContain("foreign keys: 4 valid");
  expect(result.stdout).toContain("populated the materialized view totals");
  expect(await target.query("SELECT * FROM totals")).toEqual(await source.query("SELECT sum(total) FROM orders"));
  expect((await mirror.ended).code, mirror.stderr).toBe(0);
  for (const table of TABLES) {
    const select = `SELECT * FROM ${table} ORDER BY id`;
    expect(await target.query(select), table).toEqual(await source.query(select));
  }
  const leftInSource = `SELECT slot_name FROM pg_replication_slots WHERE database = '${source.name}' UNION SELECT pubname FROM pg_publication`;
  const leftInTarget = "SELECT tablename FROM pg_tables WHERE tablename LIKE 'mqb%'";
  expect(await source.query(leftInSource)).toEqual([]);
  expect(await target.query(leftInTarget)).toEqual(["mqb_switchovers"]);

  for (const database of [source, target]) await database.query("CALL purchase()");
  const newest =
    "SELECT max(id), max(invoice), currval('customer_ids'), currval('countdown'), currval('billing.standalone') FROM orders";
  expect(await target.query(newest)).toEqual(await source.query(newest));
  expect(await target.query("SELECT id FROM audit WHERE id > 5000 ORDER BY id")).toEqual(["5001", "5003"]);

  const again = await runCli(dir.path, ...argumentsOf(copy!), "--drain", WAIT_FOR_SLOT);
  expect(again).toMatchObject({ code: 1, stderr: expect.stringContaining("was switched over") });
  expect(await target.query("SELECT max(id) FROM tags")).toEqual(["5005"]);
  expect(await source.query(leftInSource)).toEqual([]);
  expect(await target.query(leftInTarget)).toEqual(["mqb_switchovers"]);
});

const PARENT = "CREATE TABLE p (a int, b int, PRIMARY KEY (a, b))";
const CHILD = (id: string, key = ", CONSTRAINT to_p FOREIGN KEY (a, b) REFERENCES p (a, b)") =>
  `CREATE TABLE c (id ${id}, a int, b int${key})`;
const ID = {
  postgres: "serial PRIMARY KEY",
  mariadb: "int AUTO_INCREMENT PRIMARY KEY",
  sqlite: "INTEGER PRIMARY KEY AUTOINCREMENT",
};

it.each([
  ["postgres", "sqlite"],
  ["mariadb", "mariadb"],
] as const)(
  "refuses until nothing is wrong, and then continues the counters, from %s to %s",
  TIMEOUT,
  async (from, to) => {
    const mirror = await createMirror(from, to, PARENT, CHILD(ID[from], ""), "INSERT INTO p VALUES (1, 1)");
    const { source, target, write } = mirror;
    for (const sql of [PARENT, CHILD(ID[to])]) await target.query(sql);
    await write("INSERT INTO c (a, b) VALUES (1, 1), (7, NULL), (1, 2), (1, 1)", "DELETE FROM c WHERE id = 4");
    await expect(switchMirror(mirror)).rejects.toThrow("no mirror");
    await drain(mirror.route);
    const problems = async (during?: () => Promise<unknown>) =>
      (await switchMirror(mirror, during)).problems.join("\n");

    await write("BEGIN", "INSERT INTO p VALUES (2, 2)");
    const whileOpen = await problems();
    await write("ROLLBACK");
    expect(whileOpen).toMatch(/^the source may still change: .* has written to \w+\.p;/);
    // The rows are equal afterward, so only the log shows this.
    const changed = await problems(() => write("INSERT INTO p VALUES (3, 3)", "DELETE FROM p WHERE a = 3"));
    expect(changed).toMatch(
      /^the foreign key \w+ of c \(a, b\) is violated: 1 of its rows .*\nthe source still changes: \w+\.p;/,
    );
    await write("INSERT INTO p VALUES (1, 2)");
    await target.query("INSERT INTO p VALUES (9, 9)");
    expect(await problems()).toMatch(/^\w+\.p differs/);
    await expect(target.query("SELECT 1 FROM mqb_switchovers")).rejects.toThrow();

    await target.query("DELETE FROM p WHERE a = 9");
    const report = await switchMirror(mirror, () =>
      write("CREATE TABLE mqb_other (v int)", "INSERT INTO mqb_other VALUES (1)"),
    );
    expect(report).toMatchObject({ outcome: "switched", problems: [], foreignKeys: 1 });
    await target.query("INSERT INTO c (a, b) VALUES (1, 2)");
    expect(await switchMirror(mirror)).toMatchObject({ outcome: "resumed", removed: [] });
    await expect(drain(mirror.route)).rejects.toThrow("was switched over");
    expect(await target.query("SELECT id FROM c ORDER BY id")).toEqual(["1", "2", "3", "5"]);
    expect(await source.query("SELECT count(*) FROM c")).toEqual(["3"]);
  },
);

it("keeps apart the mirrors of two sources that have the same cursor", TIMEOUT, async () => {
  const first = await createMirror("mariadb", "sqlite", "CREATE TABLE a (id int PRIMARY KEY)");
  const second = await createMirror("mariadb", "sqlite", "CREATE TABLE b (id int PRIMARY KEY)");
  second.route.output = first.route.output;
  for (const { route } of [first, second]) await drain(route);
  expect(await switchMirror(first)).toMatchObject({ outcome: "switched" });
  await second.write("INSERT INTO b VALUES (1)");
  expect(await switchMirror(second)).toMatchObject({ outcome: "switched" });
  expect(await first.target.query("SELECT id FROM b")).toEqual(["1"]);
});
