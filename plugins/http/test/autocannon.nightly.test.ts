import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { promisify } from "node:util";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { listening } from "./support.ts";

const require = createRequire(import.meta.url);
const COMMAND = require.resolve("autocannon");
const AMOUNT = 6400;
const CONNECTIONS = 64;

/** The load generator's counts. `mismatches` are responses with an unexpected body. */
interface Counts {
  readonly "2xx": number;
  readonly non2xx: number;
  readonly errors: number;
  readonly timeouts: number;
  readonly mismatches: number;
}

const ALL_OK = { "2xx": AMOUNT, non2xx: 0, errors: 0, timeouts: 0, mismatches: 0 };

async function runLoad(url: string, ...args: readonly string[]): Promise<Counts> {
  const fixed = ["--json", "--amount", String(AMOUNT), "--connections", String(CONNECTIONS), "--method", "POST"];
  const { stdout } = await promisify(execFile)(process.execPath, [COMMAND, ...fixed, ...args, url]);
  return JSON.parse(stdout) as Counts;
}

describe(`autocannon, over ${CONNECTIONS} connections`, () => {
  it.each([1, 10])("receives its own body with %i pipelined requests", async (pipelining) => {
    await using server = await listening({}, { response: {} });
    const body = `{"text":"${"x".repeat(170)}"}`;
    // autocannon counts only the first response of the last pipelined round on each connection.
    const uncounted = CONNECTIONS * (pipelining - 1);
    const pipelined = ["--pipelining", String(pipelining)];
    const counts = await runLoad(server.url, ...pipelined, "--body", body, "--expectBody", body);
    expect(counts).toMatchObject({ ...ALL_OK, "2xx": AMOUNT - uncounted });
  });

  it("receives one 202 per delivered request", async () => {
    const sink = new CollectingPublisher();
    const plugins = [fakePlugin({ sink: { publisher: () => sink } })];
    await using server = await listening({}, { sink: {} }, { plugins });
    const counts = await runLoad(server.url, "--idReplacement", "--body", '{"id":"[<id>]"}');
    expect(counts).toMatchObject(ALL_OK);
    const bodies = sink.messages.map((message) => message.text());
    expect(bodies).toHaveLength(AMOUNT);
    expect(new Set(bodies).size).toBe(AMOUNT);
  });
});
