import { expect, it } from "vitest";
import { isLoopback } from "../src/unstable.ts";

it.each(["localhost", "LOCALHOST", "127.9.9.9", "::1", "[::1]", "0:0:0:0:0:0:0:1", "::ffff:127.0.0.1"])(
  "treats %s as loopback",
  (host) => expect(isLoopback(host)).toBe(true),
);

it.each(["127.example.com", "127.0.0.1.example.com", "localhost.example.com", "0.0.0.0", "::", "::ffff:10.0.0.1", ""])(
  "does not treat %j as loopback",
  (host) => expect(isLoopback(host)).toBe(false),
);
