import { readFileSync } from "node:fs";
import { fakeContext } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);
const PAGE = readFileSync(new URL("../../../docs/connectors/redis.md", import.meta.url), "utf8");
const ROWS = ['{"n":"1"}', '{"n":"2"}'];

/** Returns the URL of a new user who has only the commands of one row of the documented table, on keys that begin with `name`. */
async function userFor(row: string, name: string): Promise<string> {
  const [, commands] = new RegExp(`^\\| ${row} \\| \`([^\`]+)\``, "m").exec(PAGE)!;
  const user = uniqueName();
  await admin.call("acl", ["SETUSER", user, "on", ">s3cret", `~${name}*`, `&${name}*`, ...commands!.split(" ")]);
  onTestFinished(async () => {
    await admin.acl("DELUSER", user);
    for (const key of await admin.keys(`${name}*`)) await admin.del(key);
  });
  return REDIS_URL.replace("//", `//${user}:s3cret@`);
}

/** An input with `ROWS` that needs no special user. */
async function rowsInput() {
  const list = uniqueName();
  await admin.rpush(list, ...ROWS);
  onTestFinished(async () => void (await admin.del(list)));
  return { redis: { url: REDIS_URL, list } };
}

it.each([
  ["stream target", "stream source with a group", { stream: "" }, { stream: "", read_from_start: true }],
  [
    "stream target",
    "stream source without a group",
    { stream: "" },
    { stream: "", read_from_start: true, subscriber_mode: true },
  ],
  ["list target", "list source", { list: "" }, { list: "" }],
  ["list target", "list source with `delete_acked`", { list: "" }, { list: "", delete_acked: true }],
])("a %s and a %s work with the documented permissions", async (sinkRow, sourceRow, output, input) => {
  const name = uniqueName();
  const named = (options: object) =>
    Object.fromEntries(Object.entries(options).map(([key, value]) => [key, value === true ? value : name + value]));
  const sink = { url: await userFor(sinkRow, name), ...named(output) };
  const source = { url: await userFor(sourceRow, name), ...named(input) };
  const { drain, texts, log } = testBridge();

  await drain({ input: await rowsInput(), output: { redis: sink } });
  await drain({ input: { redis: source }, drain_end: "backlog" });

  expect(texts()).toHaveLength(ROWS.length);
  expect(log.at("error")).toEqual([]);
});

it.each(["key", "hash"])("a %s target works with the documented permissions", async (option) => {
  const name = uniqueName();
  const url = await userFor(`\`${option}\` target`, name);
  const { drain, log } = testBridge();

  await drain({ input: await rowsInput(), output: { redis: { url, [option]: `${name}\${payload:n}` } } });

  expect(await admin.exists(`${name}1`, `${name}2`)).toBe(2);
  expect(log.at("error")).toEqual([]);
});

it("a channel works with the documented permissions", async () => {
  const channel = uniqueName();
  const [source, sink] = [await userFor("channel source", channel), await userFor("channel target", channel)];
  const { start, drain, texts } = testBridge();
  await start({ input: { redis: { url: source, channel } } });
  await drain({ input: await rowsInput(), output: { redis: { url: sink, channel } } });
  await expect.poll(texts).toEqual(ROWS);
});

it("the state store works with the documented permissions", async () => {
  const prefix = uniqueName();
  const store = await testBridge().bridge.openStore(`${await userFor("state store", prefix)}?prefix=${prefix}`);
  onTestFinished(() => store.close());
  await store.putMany([{ key: "a", value: Buffer.from("1"), expectedVersion: null }]);
  expect(await store.getMany(["a"])).toMatchObject([{ value: Buffer.from("1") }]);
  await store.deleteMany(["a"]);
  expect(await store.getMany(["a"])).toEqual([undefined]);
});

it.each([
  ["stream target", "output", {}],
  ["stream source with a group", "input", {}],
  ["stream source without a group", "input", { subscriber_mode: true }],
] as const)("the probe accepts the documented permissions of a %s", async (row, side, options) => {
  const stream = uniqueName();
  const config = schema.parse({ url: await userFor(row, stream), stream, ...options });
  const results = await plugin.endpoints!["redis_streams"]!.commands!.probe!(config, fakeContext({ side }));
  expect(results.filter(({ ok }) => !ok)).toEqual([]);
});
