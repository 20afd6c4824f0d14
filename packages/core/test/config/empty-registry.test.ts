import { expect, it } from "vitest";
import { checkRoute, createRegistry } from "../../src/index.ts";

it("a registry without plugins names the package with the basic components", () => {
  const { problems } = checkRoute(createRegistry([]), "a", { input: { memory: { topic: "a" } } });
  expect(problems[0]?.hint).toMatch(/createRegistry.*@mqb\/standard/);
});
