import { randomBytes } from "node:crypto";
import { eventually } from "@mqb/testkit";
import { connect, type JetStreamManager, RetentionPolicy } from "nats";
import { expect, it, onTestFinished } from "vitest";
import { hasBinary, PrivateServer } from "../../../plugins/nats/test/private-server.ts";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/nats");
const row = (n: number) => `{"id":${n}}`;

async function contentOf(manager: JetStreamManager, stream: string): Promise<string[]> {
  const { first_seq: first, messages } = (await manager.streams.info(stream)).state;
  const stored = Array.from({ length: messages }, (_, n) => manager.streams.getMessage(stream, { seq: first + n }));
  return (await Promise.all(stored)).map((message) => `${message.subject} ${message.string()}`);
}

/** A stream with the rows 1 to `count` on `orders.new`, followed by the row 0 on `orders.old`. */
async function setUp(count: number, { retention = RetentionPolicy.Limits, NATS2 = "" } = {}) {
  const suffix = randomBytes(6).toString("hex");
  const named = (text: string) => text.replace(/\b(orders|events|EVENTS|alerts)\b(?!\.(?:jsonl|csv))/g, `$1${suffix}`);
  const stream = named("orders");
  const connection = await connect({ servers: serverUrl("NATS") });
  const manager = await connection.jetstreamManager();
  onTestFinished(async () => {
    await Promise.allSettled([stream, named("EVENTS")].map((name) => manager.streams.delete(name)));
    await connection.close();
  });
  await manager.streams.add({ name: stream, subjects: [`${stream}.>`], retention });
  const add = (n: number) => connection.jetstream().publish(`${stream}.${n === 0 ? "old" : "new"}`, row(n));
  for (let n = 1; n <= count; n++) await add(n);
  await add(0);
  const shell = await createShell({ NATS: serverUrl("NATS"), NATS2 });
  const succeed = (text: string) => shell.succeed(named(text));
  const state = async () => (await manager.streams.info(stream)).state;
  return { ...shell, stream, connection, manager, named, add, succeed, state };
}

it("exports the current keys of a bucket with the command that an error suggests", async () => {
  const bucket = `b${randomBytes(6).toString("hex")}`;
  const connection = await connect({ servers: serverUrl("NATS") });
  const kv = await connection.jetstream().views.kv(bucket, { history: 5 });
  onTestFinished(async () => {
    await kv.destroy();
    await connection.close();
  });
  for (const value of ["old", "new"]) await Promise.all([kv.put("a", value), kv.put("b", value)]);
  await kv.delete("b");
  const shell = await createShell({ NATS: serverUrl("NATS") });
  const exportKeys = `mqb copy "$NATS"'?stream=KV_settings&deliver_policy=last_per_subject|edit?wrap=value&set.key=\${metadata:mqb.src.nats_subject}' - --drain --filter 'headers["KV-Operation"] IS NULL'`;
  const [rows, guess] = await Promise.all([
    shell.succeed(exportKeys.replace("settings", bucket)),
    shell.run('mqb copy "$NATS?bucket=settings" -'),
  ]);
  expect(rows.lines).toEqual([`{"value":"new","key":"$KV.${bucket}.a"}`]);
  for (const part of exportKeys.replace("settings", "NAME").split('"$NATS"')[1]!.split(" - "))
    expect(guess.stderr).toContain(part);
});

it("prints a stream or a subject, and leaves no consumer behind", async () => {
  const { dir, stream, succeed, state } = await setUp(6);
  const [all, last, edited] = await Promise.all([
    succeed('mqb copy "$NATS?stream=orders" - --drain'),
    succeed(command("--last 5")),
    succeed(`mqb copy "$NATS?stream=orders"'|edit?set.subject=\${metadata:mqb.src.nats_subject}' - --last 1`),
    succeed('mqb copy "$NATS/orders.*?start_from=2026-01-31T12:00:00Z" orders.csv --drain'),
  ]);
  expect(all.lines).toEqual([1, 2, 3, 4, 5, 6, 0].map(row));
  expect(last.lines).toEqual([2, 3, 4, 5, 6].map(row));
  expect(edited.lines).toEqual([`{"id":0,"subject":"${stream}.old"}`]);
  expect(await dir.read("orders.csv")).toBe("id\n1\n2\n3\n4\n5\n6\n0\n");
  expect(await state()).toMatchObject({ messages: 7, consumer_count: 0 });
});

it("publishes equal rows to the stream of the subject, or to a new stream without limits", async () => {
  const { dir, stream, manager, named, succeed } = await setUp(0);
  const line = '{"region":"eu"}';
  await dir.write("orders.jsonl", `${line}\n${line}\n`);
  const [, created] = await Promise.all([
    succeed('mqb copy orders.jsonl "$NATS/orders.new"'),
    succeed(`mqb copy orders.jsonl "$NATS"'/events.\${payload:region}?stream=EVENTS'`),
  ]);
  expect((await contentOf(manager, stream)).slice(1)).toEqual(Array(2).fill(`${stream}.new ${line}`));
  expect(created.stderr).toContain(named("created the stream EVENTS"));
  expect(await contentOf(manager, named("EVENTS"))).toEqual(Array(2).fill(named(`events.eu ${line}`)));
  expect((await manager.streams.info(named("EVENTS"))).config).toMatchObject({ max_msgs: -1, max_bytes: -1 });
});

it("copies a stream to another server with its subjects", async () => {
  expect(hasBinary, "scripts/services install nats").toBe(true);
  await using server = await PrivateServer.start("jetstream { store_dir: @STORE@ }");
  const { stream, manager, succeed } = await setUp(2, { NATS2: server.url });
  await succeed(command("$NATS2"));
  const other = await connect({ servers: server.url });
  const copied = await contentOf(await other.jetstreamManager(), stream).finally(() => void other.close());
  expect(copied).toEqual(await contentOf(manager, stream));
});

it("continues after the previous run with --resume", async () => {
  const { add, succeed } = await setUp(2);
  expect((await succeed('mqb copy "$NATS/orders.new" - --drain --resume')).lines).toEqual([1, 2].map(row));
  await add(3);
  expect((await succeed('mqb copy "$NATS/orders.new" - --drain --resume')).lines).toEqual([row(3)]);
});

it("empties a work queue only through a durable consumer, and says so", async () => {
  const { succeed, state } = await setUp(2, { retention: RetentionPolicy.Workqueue });
  expect((await succeed('mqb copy "$NATS?stream=orders&durable=export" - --peek')).lines).toEqual([1, 2, 0].map(row));
  expect(await state()).toMatchObject({ messages: 3, consumer_count: 0 });
  expect((await succeed('mqb copy "$NATS?stream=orders&durable=export" taken.jsonl --drain')).stderr).toMatch(
    /^note: .*removes them from a work-queue/,
  );
  expect(await state()).toMatchObject({ messages: 0, consumer_count: 1 });
});

it("follows a subject that no stream captures", async () => {
  const { dir, named, start, succeed } = await setUp(0);
  await dir.write("orders.jsonl", `${[1, 2, 3].map(row).join("\n")}\n`);
  const subscriber = start(named('mqb copy "$NATS/alerts" - --limit 3'));
  await expect.poll(() => subscriber.stderr).toContain("only new messages");
  await succeed('mqb copy orders.jsonl "$NATS/alerts?no_jetstream=true"');
  expect(await subscriber.ended).toMatchObject({ code: 0 });
  expect(subscriber.stdout).toBe(await dir.read("orders.jsonl"));
});

it("deduplicates by a field, and sets headers", async () => {
  const { dir, stream, manager, succeed } = await setUp(0);
  await dir.write("orders.jsonl", `${[1, 2, 1].map(row).join("\n")}\n`);
  await succeed(command("msg_id="));
  expect((await contentOf(manager, stream)).slice(1)).toEqual([1, 2].map((n) => `${stream}.new ${row(n)}`));
  const { header } = await manager.streams.getMessage(stream, { seq: 3 });
  expect([header.get("Nats-Msg-Id"), header.get("origin")]).toEqual(["2", "import"]);
});

it("does not filter a work queue, which would delete the other messages", async () => {
  const { run, named, state } = await setUp(2, { retention: RetentionPolicy.Workqueue });
  const { code, stderr } = await run(
    named(`mqb copy "$NATS?stream=orders&durable=d" - --drain --consume --filter 'id == 1'`),
  );
  expect([code, stderr]).toEqual([1, expect.stringContaining("is a work queue")]);
  expect(await state()).toMatchObject({ messages: 3, consumer_count: 0 });
});

it("ends before a time", async () => {
  const { run, named, manager, stream, add } = await setUp(1);
  const timeOf = async (seq: number) => (await manager.streams.getMessage(stream, { seq })).time.getTime();
  const until = (await timeOf(2)) + 2;
  await eventually(() => Date.now() > until, "a later time");
  await add(2);
  const copied = await run(
    named(`mqb copy "$NATS?stream=orders&start_from=1h&until=${new Date(until).toISOString()}" -`),
  );
  expect(copied).toMatchObject({ code: 0, lines: [row(1), row(0)] });
});

it("restores a saved stream with its subjects", async () => {
  const { run, named, manager, stream } = await setUp(1);
  const original = await contentOf(manager, stream);
  await run(named('mqb copy "$NATS?stream=orders" file:saved.jsonl --drain'));
  await manager.streams.purge(stream);
  expect(await run(named('mqb copy file:saved.jsonl "$NATS?stream=orders" --drain'))).toMatchObject({ code: 0 });
  expect(await contentOf(manager, stream)).toEqual(original);
});

it("restores Nats-Msg-Id with the option that its warning names", async () => {
  const { run, named, manager, stream, connection } = await setUp(0);
  await connection.jetstream().publish(`${stream}.new`, row(1), { msgID: "m1" });
  await run(named('mqb copy "$NATS?stream=orders" file:saved.jsonl --drain'));
  const restore = async (option: string) => {
    await manager.streams.delete(stream);
    await manager.streams.add({ name: stream, subjects: [`${stream}.>`] });
    const { stderr } = await run(named(`mqb copy file:saved.jsonl "$NATS?stream=orders${option}" --drain`));
    const { header } = await manager.streams.getMessage(stream, { seq: 2 });
    return { warns: stderr.includes("set deduplicate=true"), id: header.get("Nats-Msg-Id") };
  };
  expect(await restore("")).toEqual({ warns: true, id: "" });
  expect(await restore("&deduplicate=true")).toEqual({ warns: false, id: "m1" });
});

it("init reads a subject through a durable consumer", async () => {
  const shell = await createShell({ NATS: "nats://me:hunter2-secret@broker:4222" });
  await shell.succeed("mqb init --from '$NATS/orders.new' --to orders.jsonl");
  const config = await shell.dir.read("config.yml");
  const { stdout: expanded } = await shell.succeed("mqb explain --expand");
  expect(expanded).toMatch(/durable: \S*nats_orders_new_to_orders_jsonl/);
  expect(config + expanded).not.toContain("hunter2");
});

it("copies to another stream without a prefix of the subjects", async () => {
  const { run, succeed, named, manager, stream } = await setUp(0);
  const connection = await connect({ servers: serverUrl("NATS") });
  onTestFinished(() => connection.close());
  await connection.jetstream().publish(named("orders.events.eu"), row(1));
  await succeed('mqb copy "$NATS/orders.events.>" "$NATS/events.>?stream=EVENTS&strip_prefix=orders" --drain');
  expect(await contentOf(manager, named("EVENTS"))).toEqual([named(`events.eu ${row(1)}`)]);
  await connection.jetstream().publish(`${stream}.$JS.API.STREAM.DELETE.${stream}`, "");
  const hostile = await run(
    named(`mqb copy "$NATS?stream=orders" "$NATS/>?no_jetstream=true&strip_prefix=orders" --last 1`),
  );
  expect(hostile).toMatchObject({ code: 1, stderr: expect.stringContaining("it is a system subject") });
});
