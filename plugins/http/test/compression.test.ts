import { brotliCompressSync, deflateSync, gunzipSync, gzipSync } from "node:zlib";
import { Codings } from "@mqb/codecs/content-encoding";
import { batchOf, Message } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { forever, type Listening, listening, sendRequest, sink, stubServer } from "./support.ts";

const codings = new Codings();
const text = "a compressible payload ".repeat(100);

function listenInto(publisher: CollectingPublisher, input = {}): Promise<Listening> {
  return listening(input, { sink: {} }, { plugins: [fakePlugin({ sink: { publisher } })] });
}

const encoded = (body: Buffer, coding: string) => ({ body, headers: { "content-encoding": coding } });

describe("a compressed request", () => {
  it("is decompressed with every supported encoding", async () => {
    const sink = new CollectingPublisher();
    await using server = await listenInto(sink);
    const bytes = Buffer.from(text);
    const bodies: [Buffer, string][] = [
      [gzipSync(bytes), "gzip"],
      [Buffer.concat([gzipSync(text.slice(0, 100)), gzipSync(text.slice(100))]), "x-gzip"],
      [deflateSync(bytes), "deflate"],
      [brotliCompressSync(bytes), "br"],
      [await codings.encode(bytes, "zstd"), "zstd"],
      [await codings.encode(bytes, "lz4"), "lz4"],
      [gzipSync(deflateSync(bytes)), "deflate, gzip"],
      [bytes, "identity"],
    ];
    for (const [body, coding] of bodies) {
      expect((await sendRequest(server.url, encoded(body, coding))).status, coding).toBe(202);
    }
    for (const [i, message] of sink.messages.entries()) expect(message.text(), bodies[i]![1]).toBe(text);
    expect(sink.messages).toHaveLength(bodies.length);
  });

  it("gets 400 if it is corrupt, and 413 if it expands beyond the limit", async () => {
    await using server = await listenInto(new CollectingPublisher(), { max_body_bytes: 100_000 });
    const whole = gzipSync(text);
    expect((await sendRequest(server.url, encoded(whole.subarray(0, -9), "gzip"))).status).toBe(400);
    expect((await sendRequest(server.url, encoded(Buffer.from("no"), "zstd"))).status).toBe(400);
    const zeros = Buffer.alloc(10_000_000);
    for (const codec of ["gzip", "zstd", "lz4"] as const) {
      const body = await codings.encode(zeros, codec);
      expect((await sendRequest(server.url, encoded(body, codec))).status, codec).toBe(413);
    }
    expect((await sendRequest(server.url, encoded(brotliCompressSync(zeros), "br"))).status).toBe(413);
    expect((await sendRequest(server.url, { body: "alive" })).status).toBe(202);
  });

  it("is echoed without its Content-Encoding", async () => {
    await using server = await listening({ inline_response_fast_path: false }, { response: {} });
    const response = await sendRequest(server.url, encoded(gzipSync(text), "gzip"));
    expect(response.headers).not.toHaveProperty("content-encoding");
    expect(response.text).toBe(text);
  });
});

describe("a response", () => {
  it("is compressed according to Accept-Encoding above the threshold", async () => {
    await using server = await listening({ compression_enabled: true }, { response: {} });
    const accepting = (accept: string) =>
      sendRequest(server.url, { body: text, headers: { "accept-encoding": accept } });
    const gzip = await accepting("gzip, deflate, br");
    expect(gzip.headers).toMatchObject({ "content-encoding": "gzip", vary: "accept-encoding" });
    expect(gunzipSync(gzip.bytes).toString()).toBe(text);
    const zstd = await accepting("gzip;q=0.5, zstd");
    expect(zstd.headers["content-encoding"]).toBe("zstd");
    expect((await codings.decode(zstd.bytes, ["zstd"], 1e6)).toString()).toBe(text);
    expect((await accepting("lz4")).headers["content-encoding"]).toBe("lz4");
    for (const none of ["br", "gzip;q=0", "identity, gzip;q=0.5"]) {
      expect((await accepting(none)).headers, none).not.toHaveProperty("content-encoding");
    }
    const small = await sendRequest(server.url, { body: "small", headers: { "accept-encoding": "gzip" } });
    expect(small.headers).not.toHaveProperty("content-encoding");
  });

  it("is unchanged if it is already encoded or the client accepts no encoding", async () => {
    const publisher = new CollectingPublisher();
    publisher.replyWith(() => new Message(gzipSync(text), new Map([["content-encoding", "gzip"]])));
    await using server = await listenInto(publisher, { compression_enabled: true, compression_threshold_bytes: 1 });
    const response = await sendRequest(server.url, { headers: { "accept-encoding": "zstd" } });
    expect(response.headers["content-encoding"]).toBe("gzip");
    expect(gunzipSync(response.bytes).toString()).toBe(text);
    await using plain = await listening({}, { response: {} });
    expect((await sendRequest(plain.url, { body: text, headers: { "accept-encoding": "gzip" } })).text).toBe(text);
  });
});

describe("a sink", () => {
  it.each(["gzip", "zstd", "lz4"] as const)(
    "sends large bodies as %s, and decompresses the responses",
    async (codec) => {
      const seen: unknown[] = [];
      await using server = await stubServer((request, body, response) => {
        const coding = request.headers["content-encoding"] ?? "none";
        seen.push([coding, request.headers["accept-encoding"]]);
        if (coding === "none") return void response.end(body);
        response.writeHead(200, { "content-encoding": codec, "content-length": body.length });
        response.end(body);
      });
      await using opened = await sink({ url: server.url, compression: codec, batch_concurrency: 1 });
      const outcomes = await opened.end.send(batchOf([new Message(text), new Message("small")]), forever());
      expect(seen).toEqual([
        [codec, "gzip, lz4, zstd"],
        ["none", "gzip, lz4, zstd"],
      ]);
      const [large, small] = outcomes!;
      if (large?.type !== "replied" || small?.type !== "replied") throw new Error("no reply");
      expect([large.message.text(), small.message.text()]).toEqual([text, "small"]);
      expect(large.message.metadata.has("content-encoding")).toBe(false);
    },
  );

  it("uses gzip for compression_enabled, and leaves responses unchanged without compression", async () => {
    await using server = await stubServer((request, _, response) => {
      response.writeHead(200, { "content-encoding": "gzip", "x-got": request.headers["content-encoding"] ?? "none" });
      response.end(gzipSync("answer"));
    });
    await using on = await sink({ url: server.url, compression_enabled: true, compression_threshold_bytes: 1 });
    const [decoded] = (await on.end.send(batchOf([new Message("body")]), forever()))!;
    expect(decoded).toMatchObject({ type: "replied" });
    if (decoded?.type !== "replied") return;
    expect([decoded.message.text(), decoded.message.metadata.get("x-got")]).toEqual(["answer", "gzip"]);
    await using off = await sink({ url: server.url });
    const [plain] = (await off.end.send(batchOf([new Message("body")]), forever()))!;
    if (plain?.type !== "replied") throw new Error("no reply");
    expect(gunzipSync(plain.message.payload).toString()).toBe("answer");
    expect(plain.message.metadata.get("content-encoding")).toBe("gzip");
  });

  it("rejects a response that exceeds the limit before or after decompression", async () => {
    const bomb = gzipSync(Buffer.alloc(5_000_000));
    await using server = await stubServer((request, _, response) => {
      if (request.url === "/bomb") response.setHeader("content-encoding", "gzip");
      response.end(request.url === "/bomb" ? bomb : Buffer.alloc(20_000));
    });
    for (const path of ["/bomb", "/large"]) {
      const options = { url: server.url + path, compression_enabled: true, max_body_bytes: 10_000 };
      await using opened = await sink(options);
      const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
      expect(outcome, path).toMatchObject({
        type: "failed",
        error: { code: "MQB_INVALID_RESPONSE", kind: "permanent" },
      });
    }
  });
});
