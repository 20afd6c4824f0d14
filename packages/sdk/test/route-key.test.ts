import { FakeScope, fakeContext } from "@mqb/testkit";
import { expect, test } from "vitest";
import { routeKey } from "../src/state/route-key.ts";

const listKey = (name: string) => routeKey<string[]>(name, () => []);

test("the source and the sink of a route share a value, even through separate copies of its key", () => {
  const scope = new FakeScope();
  const sink = fakeContext({ scope, side: "output", path: "output" });

  listKey("topics").of(sink).push("orders");

  expect(listKey("topics").of(fakeContext({ scope }))).toEqual(["orders"]);
});

test("another route, key or bridge has its own value", () => {
  const scope = new FakeScope();
  const context = fakeContext({ scope, route: "b c" });

  listKey("a").of(context).push("orders");

  expect(listKey("a").of(fakeContext({ scope, route: "c" }))).toEqual([]);
  expect(listKey("z").of(context)).toEqual([]);
  expect(listKey("a b").of(fakeContext({ scope, route: "c" }))).toEqual([]);
  expect(listKey("a").of(fakeContext({ route: "b c" }))).toEqual([]);
});
