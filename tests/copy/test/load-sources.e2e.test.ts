import { describe, expect, it } from "vitest";
import { SOURCES } from "./plans/cases.ts";
import { createPlanner } from "./plans/planner.ts";
import { createShell } from "./shell.ts";

const ADVANCES = "it consumes its messages or resumes from a position";
const REMEMBERS = 'its step "deduplication" remembers messages between runs';
const DURABLE_STEP = "deduplication?key=id&store=keys";

const OBJECT = "s3://b/orders.jsonl";
const FOLDER_HINT = "end the URL with / to write a folder";
const OVERWRITE = { if_exists: "overwrite" };

/** Planning opens no endpoint, so its errors come before the source is read or the target is changed. */
async function planDrain(source: string, target: string, flags: object = {}): Promise<string> {
  const plan = await createPlanner();
  return (await plan(SOURCES[source] ?? source, target, { drain: true, ...flags })).join("\n");
}

describe.each([
  ["a table", "sqlite://b.db?table=orders", OVERWRITE, 'load_mode = "replace"', "without replacing it"],
  ["a new object", OBJECT, {}, 'single_object = "create"', FOLDER_HINT],
  ["an existing object", OBJECT, OVERWRITE, 'single_object = "replace"', FOLDER_HINT],
])("a load of %s", (_, target, flags, setting, hint) => {
  it.each([
    "csv",
    "folder",
    "s3_folder",
    "http_csv",
    "pg",
    "pg_cursor",
    "mongo",
    "stdio",
    "-|deduplication?key=id",
    "a.jsonl|deduplication?key=id",
    "amqp://a?queue=orders&peek=true",
  ])("accepts the source %s", async (source) => {
    expect(await planDrain(source, target, flags)).toContain(setting);
  });

  it.each([
    ["kafka_group", ADVANCES],
    ["amqp", ADVANCES],
    ["sqs", ADVANCES],
    ["spool", ADVANCES],
    ["pg_queue", ADVANCES],
    ["webhook", ADVANCES],
    ["nats://a?stream=orders&durable=d", ADVANCES],
    ["mqtt://a/sensors?client_id=c&clean_session=false", ADVANCES],
    ["postgres://u@a/shop?table=orders&cursor_column=id&cursor_id=c", ADVANCES],
    [`-|${DURABLE_STEP}`, REMEMBERS],
    [`a.jsonl|${DURABLE_STEP}`, REMEMBERS],
  ])("rejects the source %s", async (source, reason) => {
    expect(await planDrain(source, target, flags)).toMatch(new RegExp(`^error: .*${reason}.*${hint}`));
  });
});

it("writes a folder if the object's URL ends with /, as the hint says", async () => {
  expect(await planDrain("kafka_group", "s3://b/orders.jsonl/")).toContain("object_store.single_line_json = true");
});

it("suggests --drain for a pipe that should replace an object", async () => {
  const { run } = await createShell();
  expect((await run(`echo '{}' | mqb copy - ${OBJECT} --overwrite`)).stderr).toContain("and use --drain");
});

it.each(["kafka_group", "nats", "amqp", "sqs"])(
  "writes %s to a folder, or with --peek to one object",
  async (source) => {
    expect(await planDrain(source, "s3://b/orders/")).toContain('output.object_store.url = "s3://b/orders/"');
    expect(await planDrain(source, OBJECT, { peek: true })).toContain('single_object = "create"');
  },
);
