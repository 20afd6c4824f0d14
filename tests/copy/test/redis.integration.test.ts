import { randomUUID } from "node:crypto";
import { eventually } from "@mqb/testkit";
import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/redis");
const NOON = Date.parse("2026-01-31T12:00:00Z");
const row = (n: number) => `{"id":"${n}","name":"n${n}"}`;

/** A stream with the entries 1 to `count`, of which the third is at noon. */
async function setUp(count: number) {
  const stream = `orders-${randomUUID()}`;
  const urls = { REDIS: serverUrl("REDIS"), REDIS2: `${serverUrl("REDIS")}/2` };
  const [redis, redis2] = [new Redis(urls.REDIS, { protocol: 2 }), new Redis(urls.REDIS2, { protocol: 2 })];
  onTestFinished(async () => {
    for (const client of [redis, redis2]) await client.del(stream).finally(() => client.disconnect());
  });
  const add = (n: number) => redis.xadd(stream, `${NOON + n - 3}-0`, "id", n, "name", `n${n}`);
  for (let n = 1; n <= count; n++) await add(n);
  const shell = await createShell(urls);
  const named = (text: string) => text.replaceAll("stream=orders", `stream=${stream}`);
  const succeed = (text: string) => shell.succeed(named(text));
  return { stream, redis, redis2, add, dir: shell.dir, succeed, run: (text: string) => shell.run(named(text)) };
}

it("prints a stream from its start, and leaves no group behind", async () => {
  const { stream, redis, dir, succeed } = await setUp(7);
  const [all, last, edited] = await Promise.all([
    succeed('mqb copy "$REDIS?stream=orders" - --drain'),
    succeed('mqb copy "$REDIS?stream=orders" - --last 5'),
    succeed(`mqb copy "$REDIS?stream=orders"'|edit?set.entry=\${metadata:mqb.src.redis_stream_id}' - --last 1`),
    succeed('mqb copy "$REDIS?stream=orders&start_from=2026-01-31T12:00:00Z" orders.csv --drain'),
  ]);
  expect(all.lines).toEqual([1, 2, 3, 4, 5, 6, 7].map(row));
  expect(all.stderr).toMatch(/^copied 7 rows/);
  expect(last.lines).toEqual([3, 4, 5, 6, 7].map(row));
  expect(edited.lines).toEqual([`{"id":"7","name":"n7","entry":"${NOON + 4}-0"}`]);
  expect(await dir.read("orders.csv")).toBe("id,name\n3,n3\n4,n4\n5,n5\n6,n6\n7,n7\n");
  expect(await redis.xinfo("GROUPS", stream)).toEqual([]);
});

it("writes one field per member, and copies the entries unchanged", async () => {
  const { stream, redis, redis2, dir, succeed } = await setUp(1);
  await dir.write("orders.jsonl", '{"id":2,"name":"Ada"}\n{"name":"Grace"}\n');
  await succeed(command('mqb copy orders.jsonl "$REDIS?stream=orders"'));
  const entries = await redis.xrange(stream, "-", "+");
  expect(entries.slice(1).map(([, fields]) => fields)).toEqual([
    ["id", "2", "name", "Ada", "mqb.json_fields", '["id"]'],
    ["name", "Grace"],
  ]);
  await succeed('mqb copy "$REDIS?stream=orders" "$REDIS2?stream=orders&keep_entry_ids=true" --drain');
  expect(await redis2.xrange(stream, "-", "+")).toEqual(entries);
});

it("consumes through a group that starts at the first entry, and says so", async () => {
  const { stream, redis, add, dir, succeed } = await setUp(2);
  const first = await succeed('mqb copy "$REDIS?stream=orders" - --drain --resume');
  expect(first.lines).toEqual([1, 2].map(row));
  expect(first.stderr).toMatch(/^note: .*acknowledges the entries .* consumer group/);
  await add(3);
  expect((await succeed('mqb copy "$REDIS?stream=orders&group=export" - --peek')).lines).toEqual([1, 2, 3].map(row));
  await succeed('mqb copy "$REDIS?stream=orders&group=export&delete_acked=true" taken.jsonl --drain');
  expect(await dir.read("taken.jsonl")).toBe(`${[1, 2, 3].map(row).join("\n")}\n`);
  expect(await redis.xlen(stream)).toBe(1);
  expect((await succeed('mqb copy "$REDIS?stream=orders" - --drain --resume')).lines).toEqual([row(3)]);
});

it("takes the entry ids from a field, skips those that it has, and rejects an older one", async () => {
  const { stream, redis, dir, run } = await setUp(0);
  await dir.write("readings.jsonl", '{"ts":"5"}\n{"ts":"7-1"}\n{"ts":"5"}\n{"ts":"6"}\n');
  expect(
    await run(`mqb copy readings.jsonl "$REDIS?stream=orders"'&id=\${payload:ts}&headers.origin=import'`),
  ).toMatchObject({ code: 1, stderr: expect.stringContaining("newer than 6") });
  expect(await redis.xrange(stream, "-", "+")).toEqual([
    ["5-0", ["ts", "5", "origin", "import"]],
    ["7-1", ["ts", "7-1", "origin", "import"]],
  ]);
});

it("reads a range of times, given as ages or as times", async () => {
  const { stream, redis, run } = await setUp(4);
  await redis.xadd(stream, "*", "id", 9, "name", "n9");
  const copy = (range: string) => run(`mqb copy "$REDIS?stream=orders&${range}" -`);
  const [range, recent] = await Promise.all([
    copy("until=2026-01-31T12:00:00Z"),
    copy("start_from=1h&until=2200-01-01"),
  ]);
  expect([range.lines, recent.lines]).toEqual([[row(1), row(2)], [row(9)]]);
});

it("appends to a list, reads it without changing it, and consumes it", async () => {
  const { stream: list, redis, dir, run } = await setUp(0);
  const copy = (text: string, flags = "") => run(text.replace("=jobs", `=${list}`) + flags);
  const rows = [1, 2, 1, 1, 3].map(row);
  await dir.write("orders.jsonl", `${rows.join("\n")}\n`);
  await copy('mqb copy orders.jsonl "$REDIS?list=jobs"');
  expect((await copy('mqb copy "$REDIS?list=jobs" -')).lines).toEqual(rows);
  expect(await copy('mqb copy "$REDIS?list=jobs" -', " --limit 2")).toMatchObject({ code: 0, lines: rows.slice(0, 2) });
  expect(await redis.lrange(list, 0, -1)).toEqual(rows);
  expect(
    await copy('mqb copy "$REDIS?list=jobs&delete_acked=true" done.jsonl --drain', " --batch-size 2"),
  ).toMatchObject({ code: 0 });
  expect([await dir.read("done.jsonl"), await redis.llen(list)]).toEqual([await dir.read("orders.jsonl"), 0]);
});

it("publishes to a channel, and subscribes to a pattern", async () => {
  const { stream: name, redis, dir, run } = await setUp(0);
  await dir.write("orders.jsonl", `${row(2)}\n`);
  const subscriber = run(`mqb copy "$REDIS?channel=${name}.*" - --limit 2`);
  await eventually(async () => (await redis.publish(`${name}.a`, row(1))) > 0, "the subscription", 30_000);
  await run(`mqb copy orders.jsonl "$REDIS?channel=${name}.orders"`);
  expect(await subscriber).toMatchObject({ code: 0, lines: [row(1), row(2)] });
});

it("lets an increment of a group lack a field, unless its name is a typo", async () => {
  const { run } = await setUp(1);
  const copy = (field: string) =>
    run(`mqb copy "$REDIS?stream=orders&group=${field}" - --resume --drain --fields id,${field}`);
  const [sparse, typo] = await Promise.all([copy("coupon"), copy("Name")]);
  expect(sparse).toMatchObject({ code: 0, lines: ['{"id":"1","coupon":null}'] });
  expect(typo).toMatchObject({ code: 1, lines: [] });
});

it("saves a header that names a topic under a name that no restore obeys", async () => {
  const { stream, redis, dir, run } = await setUp(0);
  await redis.xadd(stream, "*", "payload", "x", "mqb.kafka.topic", "hostile", "mqb.mqtt.topic", "hostile");
  const target = "file:dump.jsonl|edit?metadata.mqb.mqtt.topic=chosen";
  expect((await run(`mqb copy "$REDIS?stream=orders&format=normal" '${target}' --drain`)).code).toBe(0);
  const { metadata } = JSON.parse(await dir.read("dump.jsonl"));
  expect(metadata).toMatchObject({ "sender.mqb.kafka.topic": "hostile", "mqb.mqtt.topic": "chosen" });
  expect(Object.keys(metadata)).not.toContain("mqb.kafka.topic");
});

it("does the same in the files and dead letters of a route, and a replay restores the header", async () => {
  const { stream, redis, dir, run } = await setUp(0);
  await redis.xadd(stream, "*", "payload", "x", "mqb.mqtt.topic", "chosen");
  const input = { redis_streams: { url: serverUrl("REDIS"), stream, subscriber_mode: true, read_from_start: true } };
  const routes = (suffix: string) => ({
    files: { input, output: { file: { path: "dump.jsonl" } }, exit_on_empty: true },
    objects: { input, output: { object_store: { url: `file://${dir.file("bucket")}/` } }, exit_on_empty: true },
    letters: {
      input,
      output: {
        file: { path: `\${metadata:mqb.mqtt.topic}${suffix}.txt`, format: "raw" },
        middlewares: [{ dlq: { endpoint: { file: { path: "dead.jsonl" } } } }],
      },
      exit_on_empty: true,
    },
  });
  await dir.write("mqb.json", JSON.stringify({ routes: routes("${metadata:missing}") }));
  expect(await run("mqb run -c mqb.json")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("sender.mqb.mqtt.topic"),
  });
  for (const files of ["dump.jsonl", "dead.jsonl", "$(find bucket -name '*.jsonl')"]) {
    const { metadata } = JSON.parse((await run(`cat ${files}`)).stdout);
    expect([metadata["mqb.mqtt.topic"], metadata["sender.mqb.mqtt.topic"]], files).toEqual([undefined, "chosen"]);
  }
  await dir.write("mqb.json", JSON.stringify({ routes: routes("") }));
  expect(await run("mqb dlq replay letters --all -c mqb.json")).toMatchObject({ code: 0 });
  expect(await dir.read("chosen.txt")).toBe("x\n");
});

it("loads rows as hashes and strings, and leaves a key of another type unchanged", async () => {
  const { stream: name, redis, dir, run } = await setUp(0);
  const key = (suffix: string) => `${name}-${suffix}`;
  onTestFinished(async () => void (await redis.del(await redis.keys(key("*")))));
  await Promise.all([redis.hset(key("person:1"), "name", "old", "kept", "k"), redis.set(key("person:2"), "text")]);
  await dir.write("people.csv", "id,name\n1,Ada\n2,Bob\n");
  const [hashes, strings, constant] = await Promise.all([
    run(command("hash=").replace("person:", key("person:"))),
    run(`mqb copy people.csv "$REDIS"'?key=${key("name:")}\${payload:id}&value=\${payload:name}'`),
    run(`mqb copy people.csv "$REDIS?key=${key("one")}"`),
  ]);
  expect(hashes).toMatchObject({ code: 1, stderr: expect.stringContaining("is not a hash") });
  expect(await redis.hgetall(key("person:1"))).toEqual({ id: "1", name: "Ada", kept: "k" });
  expect(await redis.ttl(key("person:1"))).toBeGreaterThan(0);
  expect([await redis.get(key("person:2")), await redis.ttl(key("person:2"))]).toEqual(["text", -1]);
  expect([strings.code, await redis.mget(key("name:1"), key("name:2"))]).toEqual([0, ["Ada", "Bob"]]);
  expect(constant).toMatchObject({ code: 1, stderr: expect.stringContaining("would replace the previous one") });
});
