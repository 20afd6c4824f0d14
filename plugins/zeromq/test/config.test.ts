import type { CheckContext, Side } from "@mqb/sdk";
import { expect, it } from "vitest";
import { check, schema, tcpAddress, trustsPeers, type ZeroMqConfig } from "../src/config.ts";

const url = "tcp://127.0.0.1:5555";

function messages(config: ZeroMqConfig, side: Side): string[] {
  return check(schema.parse(config), { side } as CheckContext).map(({ message }) => message);
}

it.each([
  ["tcp://broker:5555", { host: "broker", port: 5555 }],
  ["tcp://[::1]:5555", { host: "::1", port: 5555 }],
  ["tcp://broker:65536", undefined],
  ["tcp://broker", undefined],
])("parses the address %s", (address, expected) => {
  expect(tcpAddress(address)).toEqual(expected);
});

it("accepts a socket type only on its own side", () => {
  expect(messages({ url, socket_type: "push" }, "output")).toEqual([]);
  expect(messages({ url, socket_type: "push" }, "input")).toEqual([expect.stringContaining("cannot be an input")]);
});

it("trusts the peers of a bound socket only on request", () => {
  expect(trustsPeers(schema.parse({ url, bind: true }))).toBe(false);
  expect(trustsPeers(schema.parse({ url, bind: true, trust_metadata: true }))).toBe(true);
});
