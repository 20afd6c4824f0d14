import { fakeContext } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

it.each(["/dev/stdin", "rows.txt"])("%s declares in-process redelivery if it cannot be reread", (path) => {
  const definition = plugin.endpoints!["file"]!;
  const context = { ...fakeContext(), middlewares: [], children: [] };
  const config = { path, format: "raw", ...(path === "/dev/stdin" ? {} : { mode: "subscribe" }) };
  const capabilities = definition.input!.capabilities(config as never, context as never);
  expect(capabilities).toMatchObject({ redelivery: "in-process" });
});
