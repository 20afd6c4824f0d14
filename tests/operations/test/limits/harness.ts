import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { freePort } from "@mqb/testkit";
import { expect, onTestFinished, vi } from "vitest";
import { type Finished, type Running, scratchFolder, startCli } from "../../../../apps/cli/test/support/cli.ts";
import { HEAP_MEBIBYTES } from "./page.ts";

const ENVIRONMENT = {
  NODE_OPTIONS: `--max-old-space-size=${HEAP_MEBIBYTES}`,
  MQB_PLUGIN_DIR: fileURLToPath(new URL("../../../../plugins", import.meta.url)),
};

/** Gives mqb input that is just past the limit, and returns the error. It must contain the limit's number. */
type Case = (limit: number) => Promise<string>;
/** By the name of the limit in docs/reference/limits.md. */
export type Cases = Readonly<Record<string, Case>>;

export type Files = Readonly<Record<string, string | Uint8Array>>;

export interface Response {
  readonly status: number | undefined;
  readonly text: string;
}

export function folderWith(files: Files): string {
  const folder = scratchFolder();
  onTestFinished(folder.remove);
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder.path, name), content);
  return folder.path;
}

/** Runs the CLI with a small heap, in a new folder with these files, or in an existing folder. */
export function run(files: Files | string, ...args: string[]): Promise<Finished> {
  return start(files, ...args).done;
}

/** Like `run`, but returns at once. The process is killed after the test. */
export function start(files: Files | string, ...args: string[]): Running {
  const cli = startCli(args, { cwd: typeof files === "string" ? files : folderWith(files), env: ENVIRONMENT });
  onTestFinished(async () => {
    cli.child.kill("SIGKILL");
    await cli.done;
  });
  return cli;
}

/** Returns the output of a command that must fail. A crash would end it with a signal instead of an exit code. */
export async function refusal(files: Files | string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(files, ...args);
  expect(code, stderr.slice(0, 2000)).toBeOneOf([1, 2, 78]);
  return stdout + stderr;
}

/** Starts a route with a small heap that listens on a free port, and stops it after the test. */
export async function listen(
  scheme: "http" | "ws",
  steps: readonly unknown[] = [],
): Promise<{ port: number; log(): string }> {
  const port = await freePort();
  const route = {
    from: scheme === "http" ? `http://127.0.0.1:${port}?listen=true` : { websocket: { url: `127.0.0.1:${port}` } },
    steps,
    to: "out.jsonl",
  };
  const cli = start({ "mqb.yaml": JSON.stringify({ routes: { listener: route } }) }, "run", "--no-metrics");

  await untilListening(port);
  return { port, log: cli.text };
}

export async function untilListening(port: number): Promise<void> {
  await vi.waitFor(() => once(connect(port, "127.0.0.1").end(), "connect"), { timeout: 60_000 });
}

/** Resolves with the response, even if the server sends it before it has read the whole body. */
export async function post(
  port: number,
  body: string | Uint8Array,
  headers: OutgoingHttpHeaders = {},
): Promise<Response> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: "127.0.0.1", port, method: "POST", headers, agent: false }, resolve).on("error", reject).end(body);
  });
  return { status: response.statusCode, text: `${response.statusMessage}: ${await text(response)}` };
}

export async function expectServing(port: number): Promise<void> {
  expect((await post(port, '{"id":1}')).status).toBe(202);
}

/** A line of a file with `format=normal`, which can hold any bytes. */
export function envelopeLine(payload: Buffer): string {
  return `${JSON.stringify({ message_id: crypto.randomUUID(), payload_base64: payload.toString("base64") })}\n`;
}
