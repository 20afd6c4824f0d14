import { existsSync, readdirSync } from "node:fs";
import { eventually, freePort, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { sqliteDatabase } from "./databases.ts";
import { createShell, recipe, type Shell } from "./shell.ts";

const documented = recipe("routes/steps/window");

const READINGS = [
  { id: 1, at: "2026-01-01T00:00:01Z", sensor: "a", reading: 1 },
  { id: 2, at: "2026-01-01T00:00:02Z", sensor: "a", reading: 3 },
  { id: 3, at: "2026-01-01T00:00:03Z", sensor: "b", reading: 5 },
  { id: 4, at: "2026-01-01T00:01:01Z", sensor: "a", reading: 7 },
];
const ROWS = [
  '{"window_start":"2026-01-01T00:00:00Z","sensor":"a","n":2}',
  '{"window_start":"2026-01-01T00:00:00Z","sensor":"b","n":1}',
  '{"window_start":"2026-01-01T00:01:00Z","sensor":"a","n":1}',
];
const IN_URI = "window?every=1m&time=at&key=sensor&fields.n=count";
const OPTIONS = { every: "1m", time: "at", key: "sensor", fields: { n: "count" } };
const STORED = { window: { ...OPTIONS, store: "sqlite:windows.db" } };
const ROUTE = { from: "in.jsonl", steps: [{ window: OPTIONS }], to: "out.jsonl", dead_letter: "late.jsonl" };

// These commands only read the configuration, so no server has to listen.
const KAFKA = "kafka://localhost:9092/readings";
const RABBITMQ = "amqp://localhost?queue=readings";
const KEYED = "sqlite:totals.db?table=totals&key=window_start,sensor";

const jsonLines = (records: readonly object[]): string => records.map((one) => `${JSON.stringify(one)}\n`).join("");
const setRoute = ({ dir }: Shell, route: object) => dir.write("mqb.yaml", JSON.stringify({ routes: { r: route } }));
const linesOf = async ({ dir }: Shell, name: string) => (await dir.read(name)).split("\n").slice(0, -1);

/** A folder with the readings in `in.jsonl`, and `ROUTE` with some of its fields replaced. */
async function withRoute(changes: object = {}, variables: Record<string, string> = {}): Promise<Shell> {
  const shell = await createShell(variables);
  await shell.dir.write("in.jsonl", jsonLines(READINGS));
  await setRoute(shell, { ...ROUTE, ...changes });
  return shell;
}

async function outputOf(command: string, changes: object): Promise<string> {
  const { stdout, stderr } = await (await withRoute(changes)).run(command);
  return stdout + stderr;
}

describe("a copy", () => {
  it("of the guide and of mqb describe writes one row per sensor and minute", async () => {
    const { dir, succeed } = await createShell();
    const records = READINGS.map(({ at, sensor, reading }) => `${at},${sensor},${reading}\n`);
    await dir.write("readings.csv", `measured_at,sensor,reading\n${records.join("")}`);

    await succeed(documented("readings.csv"));
    expect((await dir.read("per-minute.csv")).split("\n")).toEqual([
      "window_start,sensor,n,mean",
      "2026-01-01T00:00:00Z,a,2,2.0",
      "2026-01-01T00:00:00Z,b,1,5.0",
      "2026-01-01T00:01:00Z,a,1,7.0",
      "",
    ]);
  });

  it.each([
    ["a file", `mqb copy 'in.jsonl|${IN_URI}' out.jsonl`],
    ["a file, with the step at the target", `mqb copy in.jsonl 'out.jsonl|${IN_URI}'`],
    ["standard input", `cat in.jsonl | mqb copy '-|${IN_URI}' out.jsonl`],
  ])("needs no store for %s", async (_, command) => {
    const shell = await withRoute();
    const { stdout } = await shell.succeed(command);
    expect(stdout).toMatch(/^copied 3 rows from 4 messages in /);
    expect(await linesOf(shell, "out.jsonl")).toEqual(ROWS);
    expect(readdirSync(shell.dir.path).sort()).toEqual(["in.jsonl", "mqb.yaml", "out.jsonl"]);
  });

  it("needs no store to follow a file", async () => {
    const shell = await withRoute();
    const running = shell.start(`mqb copy 'in.jsonl|${IN_URI}&grace=10ms' - --follow`);
    await expect.poll(() => running.stdout, { timeout: 60_000 }).toBe(`${ROWS.join("\n")}\n`);
  });

  it("does not confirm a request that it cannot count", async () => {
    const shell = await withRoute();
    const url = `http://127.0.0.1:${await freePort()}/`;
    const running = shell.start(`mqb copy '${url}?listen=true|${IN_URI}&grace=10ms&store=memory:' -`);
    const isListening = () => fetch(url, { method: "HEAD" }).then(Boolean, () => false);
    await expect.poll(isListening, { timeout: 60_000 }).toBe(true);
    const post = async (body: object) => (await fetch(url, { method: "POST", body: JSON.stringify(body) })).ok;

    expect(await post(READINGS[3]!)).toBe(true);
    await expect.poll(() => running.stdout, { timeout: 60_000 }).toBe(`${ROWS[2]}\n`);
    expect(await post({ at: "soon" })).toBe(false);
  });

  it("applies --filter to the messages and --fields to the rows", async () => {
    const shell = await withRoute();
    await shell.succeed(`mqb copy 'in.jsonl|${IN_URI}' out.jsonl --filter 'reading < 6' --fields sensor,n`);
    expect(await linesOf(shell, "out.jsonl")).toEqual(['{"sensor":"a","n":2}', '{"sensor":"b","n":1}']);
  });

  it("does not report the rows that a later step removes as messages", async () => {
    const { stdout } = await (await withRoute()).succeed(`mqb copy 'in.jsonl|${IN_URI}|filter?n>1' out.jsonl`);
    expect(stdout).toMatch(/^copied 1 row from 4 messages in /);
  });

  it.each([
    ["consumes a queue", `'${RABBITMQ}|${IN_URI}' out.jsonl`],
    ["confirms requests", `'http://127.0.0.1:0?listen=true|${IN_URI}' out.jsonl`],
    ["has a position", `'${KAFKA}|${IN_URI}' out.jsonl --resume`],
  ])("asks for a store in the syntax of a URI if it %s", async (_, args) => {
    const output = await outputOf(`mqb copy ${args}`, {});
    expect(output).toMatch(/store is missing.*add &store=sqlite:.* or &store=postgres:/s);
  });

  it("has its own table in a store that another copy names too", async () => {
    const shell = await withRoute();
    const database = sqliteDatabase(shell.dir.file("shop.db"));
    await shell.succeed("mqb copy in.jsonl 'shop.db?table=readings&key=id'");
    const copy = (table: string, parameters = "") =>
      shell.succeed(
        `mqb copy 'shop.db?table=readings&cursor_column=id|${IN_URI}&store=sqlite:windows.db${parameters}' 'shop.db?table=${table}&key=window_start,sensor' --resume`,
      );

    for (const table of ["a", "b", "a"]) await copy(table);
    await copy("c", "?table=mine");

    for (const table of ["a", "b", "c"]) expect(await database.run(`SELECT sum(n) FROM ${table}`)).toEqual(["4"]);
    const tables = "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name";
    const ofCopy = expect.stringMatching(/^mqb_window_copy_\w+$/);
    expect(await sqliteDatabase(shell.dir.file("windows.db")).run(tables)).toEqual(["mine", ofCopy, ofCopy]);
  });
});

describe("the default store of a short route", () => {
  it("is one file next to its checkpoint, so changed options are rejected", async () => {
    const shell = await withRoute();
    const unfinished = { at: new Date(Date.now() + 3_600_000), sensor: "a" };
    await shell.dir.write("in.jsonl", jsonLines([...READINGS, unfinished]));
    await shell.succeed("mqb run --drain");
    expect(await linesOf(shell, "out.jsonl")).toEqual(ROWS);
    expect(readdirSync(shell.dir.file(".mqb/mqb-route-r"))).toContain("window.db");

    await setRoute(shell, { ...ROUTE, steps: [{ window: { ...OPTIONS, every: "1h" } }] });
    const { code, stdout, stderr } = await shell.run("mqb run --drain");
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining("another value of window.every")]);
  });

  it.each([
    ["a drain", { exit_on_empty: true }],
    ["a schedule", { schedule: "0 * * * *" }],
  ])("is memory for %s without a position, which needs no dead_letter", async (_, lifecycle) => {
    const changes = { from: "clickhouse://localhost/db?table=readings", dead_letter: undefined, ...lifecycle };
    expect(await outputOf("mqb explain --expand", changes)).toMatch(/store: "?memory:/);
  });

  it.each([
    ["Kafka", KAFKA],
    ["RabbitMQ", RABBITMQ],
    ["MQTT", "mqtt://localhost/readings"],
    ["a drop folder", "inbox/*.jsonl?delete=true"],
    ["a checkpoint in another place", "in.jsonl?checkpoint_store=file:position.json"],
  ])("does not exist for %s", async (_, from) => {
    expect(await outputOf("mqb check", { from })).toMatch(/store is missing.*add store: sqlite:/s);
  });

  it("does not replace a store that is no database", async () => {
    const steps = [{ window: { ...OPTIONS, store: "windows.db" } }];
    expect(await outputOf("mqb check", { steps })).toContain("store is not the URL of a SQL database");
  });
});

describe.each(["mqb check", "mqb run --drain"])("%s", (command) => {
  const short = { from: KAFKA, steps: [STORED], dead_letter: undefined };
  const long = (input: object, output: object) => ({
    ...Object.fromEntries(Object.keys(ROUTE).map((key) => [key, undefined])),
    input: { ...input, middlewares: [STORED] },
    output,
  });
  const topic = { kafka: { url: "localhost:9092", topic: "readings", group_id: "g" } };

  it.each([
    ["short", short],
    ["long", long(topic, { file: { path: "out.jsonl" } })],
  ])("rejects a %s route without a place for late messages", async (_, route) => {
    const { code, stdout, stderr } = await (await withRoute(route)).run(command);
    expect(code).not.toBe(0);
    expect(stdout + stderr).toMatch(/after its window has closed.*add dead_letter: .* or on_error: drop/s);
  });

  it.each([
    ["short", { ...short, from: { http: { url: "127.0.0.1:0" } }, to: "response:" }],
    ["long", long({ http: { url: "127.0.0.1:0" } }, { response: {} })],
  ])("rejects a %s route that responds", async (_, route) => {
    const output = await outputOf(command, { ...route, on_error: "drop" });
    expect(output).toContain("the route responds to requests");
    expect(output).not.toContain("does not support replies");
  });
});

describe("mqb explain", () => {
  const fromKafka = { from: KAFKA, steps: [STORED], to: KEYED };

  it("says that counts are exact, and that late messages correct a keyed row", async () => {
    const output = await outputOf("mqb explain", { ...fromKafka, required_delivery: "effectively_once" });
    expect(output).toContain(`  The step window
    It makes one row per sensor and window of 1m, with n: count. A message's time is its field at.
    A row is sent once the source has been read up to 30s after the end of its window and after its last change.
    For another 24h (keep), a late message corrects its row, which is sent again. After that, it becomes a dead letter.
    The rows are kept in sqlite:windows.db, and a message is acknowledged once it is counted there.
    An outage of the target changes no count, and counts are exact after a crash too, because it stores the source's positions with them.
`);
    expect(output).toContain("effectively_once (required: effectively_once)");
    expect(output).not.toContain("are replayed");
  });

  it("says that a crash counts the messages of a queue again, and rejects effectively_once", async () => {
    const fromQueue = { ...fromKafka, from: RABBITMQ };
    expect(await outputOf("mqb explain", fromQueue)).toContain("but a crash counts the unacknowledged messages again.");
    expect(await outputOf("mqb check", { ...fromQueue, required_delivery: "effectively_once" })).toMatch(
      /MQB_\w*GUARANTEE.*"window" counts the unacknowledged messages again after a crash/s,
    );
  });

  it("says that a target without a key gets each row once", async () => {
    const changes = { ...fromKafka, to: "out.jsonl", dead_letter: undefined, on_error: "drop" };
    expect(await outputOf("mqb explain", changes)).toContain(
      "A row is sent only once (keep is 0s), so a later message for it is dropped. To let it correct its row, key the target by window_start, sensor.",
    );
  });

  it("does not claim that a crash counts twice in memory", async () => {
    const output = await outputOf("mqb explain", { from: "clickhouse://localhost/db?table=readings" });
    expect(output).toContain("All rows are sent at the end of the input, so no message is late.");
    expect(output).not.toContain("again after a crash");
  });

  it("omits the login and the parameters of the store", async () => {
    const steps = [{ window: { ...OPTIONS, store: "postgres://app:hunter22@localhost/shop?sslmode=require" } }];
    expect(await outputOf("mqb explain", { from: KAFKA, steps })).toContain("kept in postgres://localhost/shop, and");
  });
});

describe("a trial", () => {
  const steps = [{ filter: "sensor != 'b'" }, STORED];

  it("of mqb test gives messages and expects rows, without opening the store", async () => {
    const shell = await withRoute({ from: KAFKA, steps, to: KEYED, required_delivery: "effectively_once" });
    const invalid = { sensor: "a", at: "soon" };
    const payloads = (values: readonly unknown[]) => values.map((payload) => ({ payload }));
    const test = {
      name: "totals",
      input: payloads([...READINGS, invalid]),
      output: payloads([ROWS[0], ROWS[2]].map((row) => JSON.parse(row!))),
      dead_letters: payloads([invalid]),
    };
    await shell.dir.write("mqb.test.yaml", JSON.stringify({ tests: [test, { ...test, name: "again" }] }));

    expect((await shell.run("mqb test mqb.test.yaml")).stdout).toContain("2 passed, 0 failed");
    expect(readdirSync(shell.dir.path).sort()).toEqual(["in.jsonl", "mqb.test.yaml", "mqb.yaml"]);
  });

  it("of --dry-run shows the rows of the messages that it has read, without opening the store", async () => {
    const shell = await withRoute({ steps });
    const [report] = JSON.parse((await shell.succeed("mqb run --dry-run --limit 3 --json")).stdout);

    expect(report.messages).toMatchObject(
      ["counted", "counted", "filtered"].map((outcome) => ({ outcome, after: [] })),
    );
    expect(report.rows).toMatchObject([{ sink: "to", message: { payload: ROWS[0] } }]);
    expect((await shell.succeed("mqb run --dry-run")).stdout).toContain(`row     ${ROWS[2]}  -> to (file)`);
    expect(readdirSync(shell.dir.path).sort()).toEqual(["in.jsonl", "mqb.yaml"]);
  });
});

it("mqb doctor probes the step's own table, and creates nothing", async () => {
  const shell = await withRoute({ steps: [STORED] });
  expect((await shell.succeed("mqb doctor")).stdout).toMatch(/steps\[0]\.window\.store reachable: .* will be created/);
  expect(existsSync(shell.dir.file("windows.db"))).toBe(false);

  await shell.succeed("mqb run --drain");
  expect((await shell.succeed("mqb doctor")).stdout).toContain("the table mqb_window_r exists");
});

it("mqb dlq replay sends a rejected row, and keeps a message that the step has rejected", async () => {
  const shell = await withRoute({ to: "totals.db?table=totals" });
  const database = sqliteDatabase(shell.dir.file("totals.db"));
  const create = (check: string) =>
    database.run(`CREATE TABLE totals (window_start TEXT, sensor TEXT, n INT ${check})`);
  await create("CHECK (n < 2)");
  await shell.dir.write("in.jsonl", jsonLines([...READINGS, { sensor: "a", at: "soon" }]));
  await shell.succeed("mqb run --drain");

  await database.run("DROP TABLE totals");
  await create("");
  const { stdout, stderr } = await shell.run("mqb dlq replay r --all");

  expect(stdout + stderr).toContain("steps[0].window has not counted it, and a replay cannot add to totals");
  expect(await database.run("SELECT sensor, n FROM totals")).toEqual(["a,2"]);
  const pending = (await shell.succeed("mqb dlq list r --json")).stdout;
  expect([pending.includes("soon"), pending.includes('\\"n\\":2')]).toEqual([true, false]);
});

it("the status and the metrics show the unsent rows of a healthy route", async () => {
  // The commands must see no other process.
  await using runtime = await TempDir.create();
  const shell = await withRoute(
    { steps: [{ window: { ...OPTIONS, grace: "1h" } }] },
    { XDG_RUNTIME_DIR: runtime.path },
  );
  const running = shell.start("mqb run --no-ui --metrics-addr 127.0.0.1:0");
  const log = (): string => running.stdout + running.stderr;
  await eventually(() => log().includes("Started 1 of 1"), "the start", 60_000);

  const note = /r \[\d+]: 3 unsent rows, source read up to 20\d\d-\S+Z/;
  for (const command of ["mqb status", "mqb top --once --interval 0.1"])
    await expect.poll(async () => (await shell.run(command)).stdout, { timeout: 60_000 }).toMatch(note);

  const [{ routes }] = JSON.parse((await shell.succeed("mqb top --json --interval 0.1")).stdout);
  expect(routes).toMatchObject([
    { healthy: true, lag: { oldest_age_ms: 0 }, stored: { unsent_rows: 3, read_until_ms: expect.any(Number) } },
  ]);

  const metrics = await (await fetch(`http://${/127\.0\.0\.1:\d+/.exec(log())![0]}/metrics`)).text();
  expect(metrics).toContain('mqb_route_unsent_rows{route="r"} 3\n');
  expect(metrics).toMatch(/^mqb_route_read_until_timestamp_seconds\{route="r"} \d{10}/m);
  expect(log()).not.toMatch(/WARN|ERROR/);
  await running.kill("SIGTERM");
});
