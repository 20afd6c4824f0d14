import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describeError } from "@mqb/sdk";
import { expect, it, onTestFinished } from "vitest";
import { splitPages } from "../src/row-stream.ts";
import { testBridge } from "./servers.ts";

const ROW = `{"id":1,"s":"${"x".repeat(1000)}"}`;
/** More than one page. */
const ROWS = `[\n${`${ROW},\n`.repeat(3000)}`;
const EXCEPTION = "Code: 241. DB::Exception: Memory limit exceeded. (MEMORY_LIMIT_EXCEEDED)\n";

/** Reads a query from a stub, because the test server sends a result only when it is complete. */
async function readFromStub(respond: (response: ServerResponse) => unknown) {
  let scans = 0;
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      if (body.startsWith("SELECT timezone")) return response.end('{"timezone":"UTC","wideDates":1}\n');
      if (body.startsWith("DESCRIBE")) return response.end('{"name":"id","type":"Int64"}\n');
      scans++;
      return respond(response);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const done = await testBridge().drain({ input: { clickhouse: { url, query: "SELECT 1" } } });
  return { done, scans };
}

it("completes after the closing bracket", async () => {
  const { done } = await readFromStub((response) => response.end(`${ROWS}${ROW}\n]\n`));
  expect(done).toMatchObject({ outcome: "completed", accounting: { delivered: 3001 } });
});

it.each<[string, (response: ServerResponse) => unknown, RegExp]>([
  ["an exception", (response) => response.end(ROWS + EXCEPTION), /Memory limit/],
  ["an exception inside a row", (response) => response.end(`${ROWS}{"id":${EXCEPTION}`), /Memory limit/],
  ["an exception after the bracket", (response) => response.end(`${ROWS}${ROW}\n]\n${EXCEPTION}`), /Memory limit/],
  [
    "a tagged exception and a disconnect",
    (response) => response.write(`${ROWS}\r\n__exception__\r\ntag\r\n${EXCEPTION}`, () => response.socket?.end()),
    /Memory limit/,
  ],
  ["a clean end between two rows", (response) => response.end(`${ROWS}${ROW}\n`), /incomplete/],
  ["a disconnect", (response) => response.write(ROWS, () => response.socket?.end()), /lost the connection/],
  [
    "truncated gzip",
    (response) => response.writeHead(200, { "Content-Encoding": "gzip" }).end(gzipSync(ROWS).subarray(0, -20)),
    /unexpected end/,
  ],
])("fails without reading again after %s", async (_name, respond, cause) => {
  const { done, scans } = await readFromStub(respond);
  expect([done.outcome, scans]).toEqual(["failed", 1]);
  expect(describeError(done.error)).toMatch(/starting over would repeat them/);
  expect(describeError(done.error)).toMatch(cause);
});

it("does not read ahead of its consumer", async () => {
  let sent = 0;
  async function* endless() {
    yield Buffer.from("[\n");
    for (; ; sent++) yield Buffer.from(`${ROW},\n`);
  }
  const pages = splitPages(endless());
  const { value } = await pages.next();
  expect(sent).toBeLessThanOrEqual(value.starts.length);
  await pages.return(undefined);
});
