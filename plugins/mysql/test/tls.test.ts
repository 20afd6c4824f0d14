import { expect, it } from "vitest";
import { transportsTo } from "../src/client/tls.ts";
import { type Address, parseAddress } from "../src/client/url.ts";

it.each([
  ["127.0.0.1", true],
  ["127.example.com", false],
])("%s tries plaintext first: %s", async (host, isPlaintext) => {
  const address = parseAddress(`mysql://${host}/db`) as Address;
  const [first] = await transportsTo(address, {} as never, { baseDir: "/", path: "url" } as never);
  expect(first === undefined).toBe(isPlaintext);
});
