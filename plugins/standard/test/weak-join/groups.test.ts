import { Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { message, payloads, setUp } from "./setup.ts";

it("joins messages of a group as an array in arrival order, with the metadata of the first and a fresh id", async () => {
  const { source, receive } = await setUp();
  const first = message("x", '{"a":1}', { k: "1" });
  source.push([first, message("y", "0"), message("x", '{"b":2}', { k: "2" })]);
  const { batch } = await receive();
  expect(payloads(batch)).toEqual(['[{"a":1},{"b":2}]']);
  expect(Object.fromEntries(batch.metadata(0))).toEqual({ g: "x", k: "1" });
  expect(batch.id(0)).not.toBe(first.id);
});

it("preserves every digit and encodes non-JSON text as strings, and rejects binary payloads", async () => {
  const { source, receive, context } = await setUp({ expected_count: 5 });
  source.push([
    message("x", "1.0"),
    message("x", '{ "n" : 12345678901234567890.10 }\n'),
    message("x", 'text "quoted"'),
    new Message(Buffer.from([0xff]), new Map([["g", "x"]])),
    message("x", ""),
    message("x", '{"__proto__":1}'),
  ]);
  expect(payloads((await receive()).batch)).toEqual([
    '[1.0,{"n":12345678901234567890.10},"text \\"quoted\\"","",{"__proto__":1}]',
  ]);
  expect(context.accounting.snapshot()).toMatchObject({ rejected: 1, merged: 4 });
});

it.each([
  ["fire", "1", ['{"l":1}', '{"l":2,"r":3}'], { rejected: 0, merged: 1 }],
  ["discard", "1", ['{"l":2,"r":3}'], { rejected: 1, merged: 1 }],
  ["fire", "2", ['{"l":2,"r":3}'], { rejected: 0, merged: 2 }],
])(
  "applies on_timeout: %s to a message %s that a 2 of its branch replaces",
  async (on_timeout, first, joined, counts) => {
    const { source, receive, context } = await setUp({ branch_by: "b", required: ["l", "r"], on_timeout });
    source.push([message("x", first, { b: "l" }), message("x", "2", { b: "l" }), message("x", "3", { b: "r" })]);
    expect(payloads((await receive()).batch)).toEqual(joined);
    expect(context.accounting.snapshot()).toMatchObject(counts);
  },
);

it("treats a payload that is nested too deeply as a string", async () => {
  const { source, receive } = await setUp();
  const deep = (levels: number, between = "") => `${`[${between}`.repeat(levels)}${"]".repeat(levels)}`;
  source.push([message("x", deep(600, "\n")), message("x", deep(100_000))]);
  const joined = (await receive()).batch.at(0).json() as unknown[];
  expect(joined.every((one) => typeof one === "string")).toBe(true);
});

it("joins by branches as an object in their alphabetical order; the last message of a branch counts", async () => {
  const { source, receive } = await setUp({ branch_by: "src", required: ["price", "inv"], expected_count: 9 });
  source.push([
    message("x", '{"p":1}', { src: "price" }),
    message("x", '{"p":2}', { src: "price" }),
    message("x", "7", { src: "extra" }),
    message("x", '{"i":1}', { src: "inv" }),
  ]);
  const { batch } = await receive();
  expect(payloads(batch)).toEqual(['{"price":{"p":1}}', '{"extra":7,"inv":{"i":1},"price":{"p":2}}']);
  expect(Object.fromEntries(batch.metadata(1))).toEqual({
    g: "x",
    src: "price",
    join_branches: "extra,inv,price",
    join_complete: "true",
  });
});

it("without required branches, waits for the expected number of distinct ones", async () => {
  const { source, receive } = await setUp({ branch_by: "src" });
  source.push([
    message("x", "1", { src: "a" }),
    message("x", "2", { src: "a" }),
    message("x", "3", { src: "__proto__" }),
  ]);
  expect(payloads((await receive()).batch)).toEqual(['{"a":1}', '{"__proto__":3,"a":2}']);
});

it("joins messages that name no group with each other, and logs it once", async () => {
  const { context, source, receive } = await setUp();
  source.push([message(undefined, "1"), message("default", "2"), message(undefined, "3"), message(undefined, "4")]);
  expect(payloads((await receive()).batch)).toEqual(["[1,2]", "[3,4]"]);
  expect(context.log.at("warn")).toEqual([expect.stringContaining('without the metadata "g"')]);
});

it("returns at most the requested count, and the rest on the next call", async () => {
  const { source, receive } = await setUp({ expected_count: 1 });
  source.push([message("x", "1"), message("y", "2"), message("z", "3")]);
  expect(payloads((await receive(2)).batch)).toEqual(["[1]", "[2]"]);
  source.push([message("x", "4")]);
  expect(payloads((await receive(2)).batch)).toEqual(["[3]"]);
  expect(payloads((await receive(2)).batch)).toEqual(["[4]"]);
});
