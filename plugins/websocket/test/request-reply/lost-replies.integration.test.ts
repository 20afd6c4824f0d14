import { FakeClock } from "@mqb/testkit";
import { connect } from "nats";
import { describe, expect, it } from "vitest";
import { addressOf, freshSubject, NATS_URL, Routes, sendRequest, withNats } from "./setup.ts";

const TIMEOUT = { request_timeout_ms: 1_500 };

await withNats("a request over NATS", () => {
  const natsEndpoints = (subject = freshSubject()) => {
    const core = { url: NATS_URL, subject, no_jetstream: true };
    return {
      subject,
      to: { nats: { ...core, request_timeout_ms: 6000, request_reply: true } },
      input: { nats: { ...core, stream: "repliers" } },
    };
  };
  const front = (to: object) => ({
    input: { http: { url: "127.0.0.1:0" } },
    output: { request: { to, forward_to: { response: {} } } },
    concurrency: 20,
    batch_size: 1,
  });

  it("times out without blocking others", async () => {
    await using routes = new Routes();
    const { subject, to } = natsEndpoints();
    const server = await connect({ servers: new URL(NATS_URL).host });
    server.subscribe(subject, {
      callback: (_, message) => {
        if (!message.string().startsWith("silence")) message.respond(`answer to ${message.string()}`);
      },
    });
    await server.flush();
    const address = addressOf(await routes.start("front", front(to)));
    const silent = Promise.all(Array.from({ length: 10 }, (_, n) => sendRequest(address, `silence ${n}`)));
    const answered = await Promise.all(Array.from({ length: 10 }, (_, n) => sendRequest(address, `question ${n}`)));
    expect(answered).toEqual(answered.map((_, n) => ({ status: 200, text: `answer to question ${n}` })));
    expect((await silent).map(({ status }) => status)).toEqual(Array.from({ length: 10 }, () => 500));
    await server.close();
  });

  it("fails immediately without a responder, and succeeds once there is one", async () => {
    await using routes = new Routes();
    const { to, input } = natsEndpoints();
    const address = addressOf(await routes.start("front", front(to)));
    expect((await sendRequest(address, "too early")).status).toBe(500);
    await routes.start("answers", { input, output: { response: {} } }, (message) =>
      message.with({ payload: Buffer.from("here") }),
    );
    expect(await sendRequest(address, "now")).toEqual({ status: 200, text: "here" });
  });

  it("fails if its responder disconnects, and later replies are not mismatched", async () => {
    await using routes = new Routes();
    const { to, input } = natsEndpoints();
    const address = addressOf(await routes.start("front", front(to)));
    let requestCount = 0;
    const lost = await routes.start("lost", { input, output: { response: {} }, concurrency: 20, batch_size: 1 }, () => {
      requestCount += 1;
      return new Promise(() => {});
    });
    const early = Promise.all(Array.from({ length: 10 }, (_, n) => sendRequest(address, `early ${n}`)));
    await expect.poll(() => requestCount).toBe(10);
    await lost.stop({ graceMs: 0 });
    await routes.start("next", { input, output: { response: {} } }, (message) =>
      message.with({ payload: Buffer.from(`answer to ${message.text()}`) }),
    );
    expect((await early).map(({ status }) => status)).toEqual(Array.from({ length: 10 }, () => 500));
    const late = await Promise.all(Array.from({ length: 10 }, (_, n) => sendRequest(address, `late ${n}`)));
    expect(late).toEqual(late.map((_, n) => ({ status: 200, text: `answer to late ${n}` })));
  });
});

describe("a request over memory", () => {
  const to = { memory: { topic: "questions", request_reply: true, ...TIMEOUT } };
  const input = { memory: { topic: "questions" } };
  const front = { output: { request: { to, forward_to: { response: {} } } }, concurrency: 20, batch_size: 1 };

  it("times out, and its late reply is discarded", async () => {
    await using routes = new Routes();
    const waiting: (() => void)[] = [];
    await routes.start(
      "answers",
      { input, output: { response: {} }, concurrency: 20, batch_size: 1 },
      async (message) => {
        if (message.text().startsWith("slow")) await new Promise<void>((resolve) => waiting.push(resolve));
        return message.with({ payload: Buffer.from(`answer to ${message.text()}`) });
      },
    );
    const route = await routes.start("front", { input: { http: { url: "127.0.0.1:0" } }, ...front });
    const address = addressOf(route);
    expect((await sendRequest(address, "slow")).status).toBe(500);
    const next = sendRequest(address, "quick");
    for (const resume of waiting) resume();
    expect(await next).toEqual({ status: 200, text: "answer to quick" });
  });

  it("of a disconnected client does not block others", async () => {
    const clock = new FakeClock();
    await using routes = new Routes(clock);
    const waiting: (() => void)[] = [];
    await routes.start(
      "answers",
      { input, output: { response: {} }, concurrency: 20, batch_size: 1 },
      async (message) => {
        if (message.text() === "leaves") await new Promise<void>((resolve) => waiting.push(resolve));
        return message;
      },
    );
    const route = await routes.start("front", {
      input: { http: { url: "127.0.0.1:0", request_timeout_ms: 1000 } },
      ...front,
    });
    const address = addressOf(route);
    const leaving = new AbortController();
    const left = fetch(`http://${address}/`, { method: "POST", body: "leaves", signal: leaving.signal });
    await expect.poll(() => waiting.length).toBe(1);
    leaving.abort();
    await expect(left).rejects.toThrow();
    const timedOut = sendRequest(address, "leaves");
    await expect.poll(() => waiting.length).toBe(2);
    // Past the HTTP timeout and its next check, but not the timeout of the memory request.
    await clock.advance(1200);
    expect((await timedOut).status).toBe(504);
    expect(await sendRequest(address, "stays")).toEqual({ status: 200, text: "stays" });
    for (const resume of waiting) resume();
  });
});
