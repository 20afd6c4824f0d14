import { batchOf, isExhausted, kindOf, Message, type MqbError, type Outcome } from "@mqb/core/plugin";
import { retryAfterMs } from "@mqb/net/http-client";
import { classify } from "@mqb/sdk/unstable";
import { describe, expect, it } from "vitest";
import { forever, sink, stubServer } from "./support.ts";

function errorOf(outcome: Outcome | undefined): MqbError {
  if (outcome?.type !== "failed") throw new Error(`the outcome is ${outcome?.type}`);
  return outcome.error as MqbError;
}

describe("a response", () => {
  it("is classified by its status", async () => {
    await using server = await stubServer((_, body, response) => {
      response.writeHead(Number(body.toString()), { location: "http://u:p@elsewhere/x" });
      response.end("said the server");
    });
    await using opened = await sink({ url: `${server.url}/base?key=secret`, batch_concurrency: 4 });
    const classes: Record<string, number[]> = {
      replied: [200, 201, 202, 204, 299],
      retryable: [403, 404, 408, 410, 425, 429, 500, 502, 503, 504, 599],
      permanent: [304, 400, 409, 413, 422, 451],
      connection: [300, 301, 307, 308, 401, 402, 405, 406, 407, 415, 421, 426, 501, 505],
    };
    for (const [expected, statuses] of Object.entries(classes)) {
      const batch = batchOf(statuses.map((status) => new Message(String(status))));
      const outcomes = (await opened.end.send(batch, forever()))!;
      outcomes.forEach((outcome, i) => {
        const actual = outcome.type === "failed" ? kindOf(outcome.error, "end") : outcome.type;
        expect(actual, String(statuses[i])).toBe(expected);
        if (outcome.type === "failed") {
          expect(String(outcome.error)).toContain(String(statuses[i]));
          expect(String(outcome.error)).not.toContain("secret");
          expect(isExhausted(outcome.error)).toBe(expected === "connection" || [403, 404, 410].includes(statuses[i]!));
        }
      });
    }
  });

  it.each([
    [401, {}, "outage"],
    [401, { http_path: "/other" }, "outage"],
    [403, {}, "transient"],
    [404, {}, "transient"],
    [404, { http_path: "/other" }, "invalid"],
    [405, {}, "outage"],
  ])("with status %i for a message with %o is in the class %s", async (status, metadata, expected) => {
    await using server = await stubServer((_, __, response) => response.writeHead(status).end());
    await using opened = await sink({ url: server.url });
    const [outcome] = (await opened.end.send(batchOf([new Message("a", metadata)]), forever()))!;
    expect(outcome?.type === "failed" && classify(outcome.error)).toBe(expected);
  });

  it.each([
    [404, { http_path: "/other" }, "permanent"],
    [404, { http_query: "id=9" }, "permanent"],
    [308, { http_path: "/other" }, "permanent"],
    [404, { http_path: "/base", http_query: "", http_method: "PUT" }, "retryable"],
    [405, { http_method: "PUT" }, "permanent"],
    [415, { "Content-Type": "text/csv" }, "permanent"],
    [403, { http_path: "/admin" }, "retryable"],
    [407, { http_path: "/other" }, "retryable"],
  ])("with status %i for a message with %o is a %s error", async (status, metadata, kind) => {
    await using server = await stubServer((_, __, response) => response.writeHead(status).end());
    await using opened = await sink({ url: `${server.url}/base` });
    const [outcome] = (await opened.end.send(
      batchOf([new Message("x", new Map(Object.entries(metadata)))]),
      forever(),
    ))!;
    expect(errorOf(outcome).kind).toBe(kind);
  });

  it.each([
    ["too large", {}, "x".repeat(200)],
    ["not decodable", { "content-encoding": "gzip" }, "not gzip"],
  ])("with status 503 stays retryable when its body is %s", async (_, headers, body) => {
    await using server = await stubServer((_, __, response) => response.writeHead(503, headers).end(body));
    await using opened = await sink({ url: server.url, max_body_bytes: 100, compression: "gzip" });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    expect(errorOf(outcome)).toMatchObject({ code: "MQB_THROTTLED", kind: "retryable" });
  });

  it("that redirects is not followed, and the error names the location", async () => {
    let requests = 0;
    await using server = await stubServer((_, __, response) => {
      requests += 1;
      response.writeHead(302, { location: "http://user:pass@169.254.169.254/latest" }).end();
    });
    await using opened = await sink({ url: server.url, basic_auth: ["u", "p"] });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    expect(errorOf(outcome).message).toContain("redirects to http://169.254.169.254/latest");
    expect(errorOf(outcome).message).not.toContain("pass");
    expect(requests).toBe(1);
  });

  it("contributes at most 2048 bytes to an error", async () => {
    await using server = await stubServer((_, __, response) => response.writeHead(400).end("é".repeat(5000)));
    await using opened = await sink({ url: server.url });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    expect(errorOf(outcome).message.length).toBeLessThan(1200);
  });

  it("is a reply for every status with pass_through_status", async () => {
    await using server = await stubServer((_, __, response) => {
      response.writeHead(422, { "x-reason": "no stock", "content-type": "application/json" }).end('{"ok":false}');
    });
    await using opened = await sink({ url: server.url, pass_through_status: true });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    if (outcome?.type !== "replied") throw new Error("no reply");
    expect(outcome.message.text()).toBe('{"ok":false}');
    expect(Object.fromEntries(outcome.message.metadata)).toMatchObject({
      http_status_code: "422",
      "x-reason": "no stock",
    });
  });

  it("is matched to its message by position", async () => {
    let left = 50;
    const waiting: (() => void)[] = [];
    // Responses arrive in reverse order.
    await using server = await stubServer((_, body, response) => {
      const n = Number(body.toString());
      waiting.unshift(() => response.writeHead(n % 3 === 0 ? 422 : 200).end(`answer ${n}`));
      if (waiting.length < Math.min(8, left)) return;
      left -= waiting.length;
      for (const respond of waiting.splice(0)) respond();
    });
    await using opened = await sink({ url: server.url, batch_concurrency: 8 });
    const messages = Array.from({ length: 50 }, (_, n) => new Message(String(n)));
    const outcomes = (await opened.end.send(batchOf(messages), forever()))!;
    outcomes.forEach((outcome, n) => {
      expect(outcome.type).toBe(n % 3 === 0 ? "failed" : "replied");
      if (outcome.type !== "replied") return;
      expect([outcome.message.text(), outcome.message.id]).toEqual([`answer ${n}`, messages[n]!.id]);
    });
  });
});

describe("Retry-After", () => {
  const now = Date.parse("Tue, 01 Dec 2026 10:00:00 GMT");

  it.each([
    ["2", 2000],
    [" 0 ", 0],
    ["86400", 86_400_000],
    ["999999999", 999_999_999_000],
    ["Thu, 03 Dec 2026 10:00:00 GMT", 172_800_000],
    ["Tue, 01 Dec 2026 10:00:02 GMT", 2000],
    ["Tuesday, 01-Dec-26 10:00:02 GMT", 2000],
    ["Mon, 30 Nov 2026 10:00:00 GMT", 0],
    ["soon", undefined],
    ["-3", undefined],
    ["1.5", undefined],
    ["2026", 2_026_000],
    [undefined, undefined],
  ])("%s is %s ms", (header, expected) => {
    expect(retryAfterMs(header, now)).toBe(expected);
  });

  it("is attached to the error", async () => {
    await using server = await stubServer((_, __, response) => response.writeHead(429, { "retry-after": "7" }).end());
    await using opened = await sink({ url: server.url });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    expect(errorOf(outcome)).toMatchObject({ code: "MQB_THROTTLED", retryAfterMs: 7000 });
  });
});
