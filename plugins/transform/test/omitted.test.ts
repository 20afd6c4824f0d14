import expression from "@mqb/expression";
import { batchOf, describeError, Message } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { CollectingPublisher, fakeContext, slabOf } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { never } from "./support.ts";

const UNCHANGED = "mqb.change.unchanged";

async function configure(name: string, config: object) {
  const definition = plugin.middlewares![name]!;
  const result = await definition.schema["~standard"].validate(config);
  if (result.issues) throw new Error(JSON.stringify(result.issues));
  return { definition, settings: result.value, context: fakeContext({ plugins: [expression] }) };
}

describe.each([
  ["a list", batchOf],
  ["a slab", slabOf],
])("an update in %s that omits the field big", (_name, toBatch) => {
  /** Returns the payload and the unchanged fields, or the error. */
  async function update(name: string, config: object): Promise<string> {
    const { definition, settings, context } = await configure(name, config);
    const sink = new CollectingPublisher();
    const publisher = await definition.output!(sink, settings, context);
    const metadata = new Map([
      ["mqb.change.operation", "update"],
      [UNCHANGED, '["big"]'],
    ]);
    const outcome = (await publisher.send(toBatch([new Message('{"id":1,"a":"x"}', metadata)]), never))?.[0];
    if (outcome?.type === "failed") return describeError(outcome.error);
    return `${sink.messages[0]!.text()} ${sink.messages[0]!.metadata.get(UNCHANGED)}`;
  }

  it.each([
    ["transform", { mapping: { id: "id", body: { path: "big", default: "" } } }, '{"id":1} ["body"]'],
    ["transform", { mapping: { id: "id", "d.b": "big", n: { path: "no", default: 0 } } }, '{"id":1,"n":0} ["d"]'],
    ["transform", { schema: { properties: { big: { default: "" } } } }, '{"id":1,"a":"x"} ["big"]'],
    ["transform", { expression: "{big: big}" }, '{} ["big"]'],
    ["transform", { expression: "{id: id, body: big}" }, '{"id":1} ["body"]'],
    ["edit", { remove: "big" }, '{"id":1,"a":"x"} undefined'],
    ["edit", { set: { big: null } }, '{"id":1,"a":"x","big":null} undefined'],
    ["edit", { rename: { big: "text" }, mask: "text" }, '{"id":1,"a":"x"} ["text"]'],
    ["transform", { expression: "{n: id}" }, '{"n":1} undefined'],
    ["edit", { set: { a: "${payload:big}" } }, '{"id":1} ["big","a"]'],
  ])("keeps it omitted behind %s %j", async (name, config, expected) => {
    expect(await update(name, config)).toBe(expected);
  });

  it.each([
    ["transform", { mapping: { "d.a": "a", "d.big": "big" } }],
    ["transform", { mapping: { row: "$" } }],
    ["transform", { expression: '{big: big, text: a + (big ?? "")}' }],
    ["transform", { expression: "{row: $root}" }],
    ["edit", { wrap: "row" }],
    ["flatten", {}],
    ["edit", { set: { text: "${payload:a} ${payload:big}" } }],
    ["edit", { set: { "d.a": "${payload:a}", "d.big": "${payload:big}" } }],
  ])("is rejected by %s %j", async (name, config) => {
    expect(await update(name, config)).toContain("omits as unchanged; set REPLICA IDENTITY FULL");
  });
});

it("describes the other columns of a row that is split, without its key", async () => {
  const id = { name: "id", type: { kind: "uuid" }, nullable: false } as const;
  const tags = { name: "tags", type: { kind: "array", element: { kind: "string" } }, nullable: true } as const;
  const table: TableDescription = { columns: [id, tags], primaryKey: ["id"] };
  const { definition, settings, context } = await configure("split", { path: "tags", keep_parent: true });
  expect(await definition.describe!(table, settings, context)).toEqual({
    columns: [id],
    fields: ["id", "tags"],
    primaryKey: [],
    partial: true,
  });
});
