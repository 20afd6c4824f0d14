import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { HEAP_MEBIBYTES } from "./page.ts";

const PROGRAM = fileURLToPath(new URL("./read-envelopes.ts", import.meta.url));

async function read(transport: string): Promise<unknown> {
  const args = [`--max-old-space-size=${HEAP_MEBIBYTES}`, PROGRAM, transport];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

describe("with a heap of 256 MiB", () => {
  const envelopes = { objects: "unchanged", keys: "unchanged", bytes: "30000000 bytes", text: "30000000 bytes" };

  it("unwraps a large MQTT 3.1.1 envelope, and passes on what only resembles one", async () => {
    expect(await read("mqtt")).toEqual(envelopes);
  });

  it("unwraps a large ZeroMQ envelope, and passes on what only resembles one", async () => {
    expect(await read("zeromq")).toEqual({ ...envelopes, fewMessages: "250000 messages", manyMessages: "unchanged" });
  });

  it("rejects a large preamble of a WebSocket link", async () => {
    expect(await read("websocket")).toEqual({ tooMany: "MQB_JSON_TOO_MANY_VALUES", wrong: "ZodError" });
  });
});
