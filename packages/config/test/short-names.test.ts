import { checkRoute } from "@mqb/core";
import { expect, it } from "vitest";
import { expandRoute } from "../src/expand/expand.ts";
import { shortNamesOf } from "../src/fields/short-names.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();
const KEY = "mqb.src.mqtt_topic";
const SHORT = "${metadata:topic}";
const FULL = `\${metadata:${KEY}}`;

const expand = (route: object) =>
  expandRoute("r", { from: "mqtt://broker/sensors/+", to: "out.jsonl", ...route }, registry);

/** The valid long form as text, without the backslashes of JSON. */
function longForm(route: object): string {
  const { config, problems } = expand(route);
  expect([...problems, ...checkRoute(registry, "r", config).problems].filter(({ level }) => level === "error")).toEqual(
    [],
  );
  return JSON.stringify(config).replaceAll("\\", "");
}

it.each<[object, string]>([
  [{ to: `out/${SHORT}.jsonl` }, `out/${FULL}.jsonl`],
  [{ to: ["a.jsonl", `out/${SHORT}.jsonl`] }, `out/${FULL}.jsonl`],
  [{ dead_letter: `dead/${SHORT}.jsonl` }, `dead/${FULL}.jsonl`],
  [{ to: { switch: { metadata_key: "topic", cases: { a: "a.jsonl" } } } }, `"metadata_key":"${KEY}"`],
  [{ steps: [{ deduplication: { key: "device" } }, { edit: { set: { topic: SHORT } } }] }, `"topic":"${FULL}"`],
  [{ steps: [{ deduplication: { key: [SHORT, "${payload:id}"] } }] }, `["${FULL}",`],
  [{ steps: [{ id: SHORT }] }, `"id":"${FULL}"`],
  [
    { steps: [{ edit: { set: { a: "`${ metadata : topic |json}` $${metadata:topic}" } } }] },
    `${KEY} | json}\` $${SHORT}`,
  ],
  [{ steps: [{ edit: { set: { a: "${header:topic}" } } }] }, `"a":"${SHORT}"`],
  [{ to: "out/${header:topic}.jsonl" }, `out/${SHORT}.jsonl`],
  [{ steps: [{ edit: { compute: { a: "meta.topic + headers.topic" } } }] }, `meta["${KEY}"] + headers.topic`],
])("resolves %j", (route, expected) => {
  expect(longForm(route)).toContain(expected);
});

it.each([
  { steps: [{ filter: "meta.topic = 'a'" }] },
  { steps: [{ transform: { expression: "{ t: meta.topic }" } }] },
  {
    steps: [
      { aggregate: { consistency: "single_writer", entries: [{ key: SHORT, into: "t", expression: "meta.topic" }] } },
    ],
  },
  { to: { switch: { when: [{ if: "meta.topic LIKE 'a%'", to: "a.jsonl" }] } } },
])("treats the expression in %j like any other", (route) => {
  const text = longForm(route);
  expect(text).toContain(`meta["${KEY}"]`);
  expect(text).toContain('"lenient":true');
});

it("keeps the name of a key only after the step that sets it", () => {
  const setter = { edit: { metadata: { topic: `new/${SHORT}` } } };
  const text = longForm({
    to: [{ uri: `after/${SHORT}.jsonl`, steps: [setter] }, `beside/${SHORT}.jsonl`],
    steps: [{ lookup: { from: { static: `request/${SHORT}` }, metadata: { topic: "x" }, into: "a" } }],
  });

  for (const expected of [`new/${FULL}`, `after/${SHORT}`, `beside/${FULL}`, `request/${SHORT}`])
    expect(text).toContain(expected);
});

it("points out a field that has the name of the source's topic", () => {
  expect(expand({ steps: [{ filter: "topic = 'a'" }] }).notices).toContainEqual(expect.stringContaining("meta.topic"));
});

it("rejects the token of another tool where it is written", () => {
  expect(expand({ steps: [{ edit: { set: { a: "${meta.topic}" } } }] }).problems).toMatchObject([
    { path: ["steps", 0, "edit", "set", "a"], hint: `write ${SHORT}` },
  ]);
});

it.each(["mqb.src.my_bus2_topic", "mqb.src.s3_subject", "mqb.src.topic", "mqb.my_bus2.topic"])(
  "finds the topic of a third-party source in %s",
  (key) => {
    expect(shortNamesOf("my_bus2", { originKeys: [key] }).get("topic")).toBe(key);
  },
);

const FIFO = "https://sqs.eu-west-1.amazonaws.com/123456789012/q.fifo";
const lookupWith = (key: unknown) => ({ steps: [{ lookup: { from: "http://api", into: "a", cache: { key } } }] });
const countBy = (key: unknown) => ({ steps: [{ aggregate: { key, into: "a", fields: { n: "count" } } }] });

it.each<[object, string]>([
  [lookupWith("id"), '"key":["${payload:id}"]'],
  [lookupWith("shop, user.id"), '"key":["${payload:shop}","${payload:user.id}"]'],
  [lookupWith(["id", SHORT]), `"key":["\${payload:id}","${FULL}"]`],
  [{ steps: [{ deduplication: { key: "a,b" } }] }, '"key":["${payload:a}","${payload:b}"]'],
  [countBy("id"), '"key":["id"]'],
  [countBy("a, b"), '"key":["a","b"]'],
  [countBy("${payload:a},${payload:b}"), '"key":"${payload:a},${payload:b}"'],
  [{ steps: [{ id: "order.id" }] }, '"id":"${payload:order.id}"'],
  [{ to: "nats://host/orders?msg_id=id" }, '"msg_id":"${payload:id}"'],
  [{ dead_letter: { nats: { url: "nats://host", subject: "dead", msg_id: "id" } } }, '"msg_id":"${payload:id}"'],
  [{ to: { uri: FIFO, message_deduplication_id: "id" } }, '"message_deduplication_id":"${payload:id}"'],
  [{ to: { uri: FIFO, message_group_id: "all" } }, '"message_group_id":"all"'],
])("reads a bare name in a key as a field: %j", (route, expected) => {
  expect(longForm(route)).toContain(expected);
});

it("rejects several names for a key that is one value", () => {
  expect(expand({ steps: [{ id: "shop,id" }] }).problems).toMatchObject([
    { path: ["steps", 0, "id"], hint: expect.stringContaining("${payload:shop}_${payload:id}") },
  ]);
});
