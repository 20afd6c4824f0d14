import { fakeContext } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { batchOf, Message } from "../src/index.ts";
import { PathDestination, pathProblem } from "../src/unstable.ts";

const NULL = "__HIVE_DEFAULT_PARTITION__";

function resolver(template: string, kind: "file" | "prefix" = "file", context = fakeContext()) {
  const validate = (path: string) => pathProblem(path, template);
  const destination = new PathDestination(template, kind, { ...context, target: "out" }, validate);
  return (a: unknown, b?: unknown) => destination.resolve(batchOf([new Message(JSON.stringify({ a, b }))]), 0);
}

it.each([
  ["Müller & Co", "Müller & Co"],
  ["50%", "50%"],
  ["a%2Fb", "a%2Fb"],
  ["NULL", "NULL"],
  ["_x", "_x"],
  ["Inc.", "Inc."],
  [1.5, "1.5"],
  ["Nord A/S", "Nord%20A%2FS"],
  ["..\\x", "%2E.%5Cx"],
  ["../x", "%2E.%2Fx"],
  ["/etc", "%2Fetc"],
  ["a\nb\0", "a%0Ab%00"],
  [".net", "%2Enet"],
  ["..", "%2E%2E"],
  ["", "%22%22"],
  [null, NULL],
])("names the file and folder of %j %s", (value, name) => {
  expect(resolver("../out/${payload:a}/${payload:a}.csv")(value)).toBe(`../out/${name}/${name}.csv`);
});

it.each([
  ["x-${payload:a}.csv", "", "", "x-.csv"],
  ["x-${payload:a}.csv", ".net", "", "x-.net.csv"],
  ["${payload:a}-${payload:b}.csv", "New York", "A/S", "New York-A%2FS.csv"],
  ["${payload:a}${payload:b}", "", "b", "b"],
  ["${payload:a}${payload:b}", ".", ".", "%2E."],
  ["${payload:a}${payload:b}", "", "..", "%22%22.."],
  [".${payload:a}/x", ".", "", ".%2E/x"],
  ["${payload:a | raw}", "../x", "", "%2E.%2Fx"],
])("encodes only the values that need it: %s with %j and %j", (template, a, b, path) => {
  expect(resolver(template)(a, b)).toBe(path);
});

it.each([
  ["_x", "%5Fx/k=_x"],
  [null, `%5F${NULL.slice(1)}/k=${NULL}`],
  ["", "%22%22/k="],
  ["a/b", "a%2Fb/k=a%2Fb"],
])("gives %j a prefix that query engines do not skip", (value, path) => {
  expect(resolver("${payload:a}/k=${payload:a}", "prefix")(value)).toBe(path);
});

it("encodes the characters that Windows reserves, only there", () => {
  const on = (platform: NodeJS.Platform): string => {
    using _ = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
    return resolver("${payload:a}.csv")("D:a*");
  };
  expect([on("win32"), on("linux")]).toEqual(["D%3Aa%2A.csv", "D:a*.csv"]);
});

it.each([
  ["file", "a/b", "a%2Fb"],
  ["file", "a%2Fb", "a/b"],
  ["file", null, NULL],
  ["file", "%22%22", ""],
  ["prefix", NULL, null],
] as const)("keeps the %s of %j from %j, also after a reconnect", (kind, first, second) => {
  const context = fakeContext();
  const path = resolver("${payload:a}", kind, context)(first);

  const resolve = resolver("${payload:a}", kind, context);
  expect(() => resolve(second)).toThrow("an earlier message has the same path for another value");
  expect(resolve(first)).toBe(path);
});

it.each([
  ["no value", undefined, 'needs the field "a" for its destination, but the message has none'],
  ["a long value", "/".repeat(70), "longer than 200 bytes"],
])("rejects %s", (_, value, reason) => {
  expect(() => resolver("${payload:a}.csv")(value)).toThrow(reason);
});

it("shares one counter between the tokens", () => {
  const resolve = resolver("${gen:counter}/${payload:a}-${gen:counter}");
  expect([resolve("a/b"), resolve("c")]).toEqual(["0/a%2Fb-1", "2/c-3"]);
});
