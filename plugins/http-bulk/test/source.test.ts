import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Consumer, kindOf, NACK } from "@mqb/sdk";
import { httpStub, type StubResponse, TempDir, texts } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { input, never } from "./support.ts";

async function drain(consumer: Consumer, max = 2): Promise<string[]> {
  const payloads: string[] = [];
  for (;;) {
    try {
      const delivery = await consumer.receive(max, never);
      payloads.push(...texts(delivery.batch));
      await delivery.commit();
    } catch (error) {
      if (kindOf(error, "connection") === "end") return payloads;
      throw error;
    }
  }
}

describe("pages", () => {
  it.each<[string, object, Record<string, StubResponse>, string[]]>([
    [
      "a count, although the server ignores the limit",
      { path: "/?o={cursor}&l={limit}" },
      { "/?o=0&l=2": { body: "[1,2.0,3]" }, "/?o=3&l=2": { json: [] } },
      ["1", "2.0", "3"],
    ],
    [
      "a cursor in the items",
      { path: "/?from={cursor}", cursor: { item: "/id", add: 1 }, payload: "/p", payload_encoding: "base64" },
      { "/?from=": { body: '[{"id":9007199254740993,"p":"aGk="}]' }, "/?from=9007199254740994": { json: [] } },
      ["hi"],
    ],
    [
      "a cursor in the response, past an empty page",
      { path: "/?c={cursor}", items: "/i", cursor: { response: "/n", end_when_missing: true } },
      { "/?c=": { json: { i: [], n: "a&b" } }, "/?c=a%26b": { json: { i: [1] } } },
      ["1"],
    ],
    [
      "the Link header",
      { path: "/a", cursor: { link: true } },
      { "/a": { json: [1], headers: { link: '</z>; rel="last", <?p=2>; rel="next"' } }, "/a?p=2": { json: [2] } },
      ["1", "2"],
    ],
  ])("follows %s", async (_, read, pages, expected) => {
    await using stub = await httpStub(({ path }) => pages[path] ?? { status: 404 });
    expect(await drain(await input("http_bulk", { url: stub.url, read }))).toEqual(expected);
  });

  it.each([
    [{ path: "/", cursor: { next_url: "/n" } }, "another origin"],
    [{ path: "/{cursor}", cursor: { response: "/n" } }, "did not advance"],
    [{ path: "/{cursor}", cursor: { response: "/next" } }, "no cursor"],
  ])("fails for %j", async (read, message) => {
    await using stub = await httpStub(() => ({ json: { i: [1], n: "http://other.invalid/" } }));
    await expect(drain(await input("http_bulk", { url: stub.url, read: { ...read, items: "/i" } }))).rejects.toThrow(
      message,
    );
  });

  it("scrolls a Qdrant collection, and stays finished after a restart", async () => {
    await using dir = await TempDir.create();
    await using stub = await httpStub(({ text }) => {
      const isFirst = text.includes('"offset":null');
      return { json: { result: { points: [{ id: isFirst ? 1 : 2 }], next_page_offset: isFirst ? 2 : null } } };
    });
    const config = { url: stub.url, collection: "c", cursor_id: "x", checkpoint_store: `file://${dir.file("c.json")}` };
    const consumer = await input("qdrant", config);
    expect(await drain(consumer)).toEqual(['{"id":1}', '{"id":2}']);
    await consumer.close();
    expect(await drain(await input("qdrant", config))).toEqual([]);
    expect(stub.requests.map(({ text }) => text).slice(1)).toEqual([
      '{"limit":2,"offset":2,"with_payload":true,"with_vector":true}',
    ]);
  });
});

describe("streams", () => {
  it("reads NDJSON and resumes by count", async () => {
    await using stub = await httpStub(({ path }) => ({ body: path === "/?skip=0" ? "1\r\n\n2\n3" : "" }));
    const consumer = await input("http_bulk", { url: stub.url, read: { path: "/?skip={cursor}", stream: "ndjson" } });
    expect([await drain(consumer), await drain(consumer)]).toEqual([["1", "2", "3"], []]);
    expect(stub.requests.at(-1)!.path).toBe("/?skip=3");
  });

  it("redelivers a nacked event from Last-Event-ID while the stream is idle", async () => {
    const server = createServer(({ headers }, response) => {
      response.write(
        `: hello\n\n${headers["last-event-id"] === "1" ? "" : "id: 1\ndata: a\n\n"}id: 2\nevent: e\ndata: b\ndata: c\n\n`,
      );
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const consumer = await input("http_bulk", { url, read: { path: "/", stream: "sse" } });
    await (await consumer.receive(1, never)).commit();
    const second = await consumer.receive(1, never);
    const blocked = consumer.receive(1, never);
    await second.commit([NACK]);
    const { batch } = await blocked;
    expect([texts(batch), Object.fromEntries(batch.metadata(0))]).toEqual([["b\nc"], { sse_id: "2", sse_event: "e" }]);
  });
});

it.each([
  ["sse", "application/json"],
  ["sse", "text/html"],
  ["ndjson", "text/html; charset=utf-8"],
])("does not read a response as %s if it is %s", async (stream, type) => {
  await using stub = await httpStub(() => ({ body: "log in", headers: { "content-type": type } }));
  const consumer = await input("http_bulk", { url: stub.url, read: { path: "/", stream } });
  await expect(consumer.receive(1, new AbortController().signal)).rejects.toMatchObject({ code: "MQB_UNAVAILABLE" });
});
