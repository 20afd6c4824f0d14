import { batchOf, Message } from "@mqb/sdk";
import { CollectingPublisher, eventually, fakePlugin, httpStub } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { forever, listening, sendRequest, sink } from "./support.ts";

const SENT = { "x-github-event": "push", "x-other": "1", authorization: "Bearer a", cookie: "c=1" };

describe("forward_headers", () => {
  it.each([
    [true, ["x-github-event", "x-other"]],
    [false, []],
    [["X-GitHub-*"], ["x-github-event"]],
    [["*"], ["x-github-event", "x-other"]],
    [["Authorization"], ["authorization"]],
  ])("%j forwards %j", async (forward_headers, expected) => {
    await using backend = await httpStub(() => ({ body: "" }));
    await using server = await listening({}, { http: { url: backend.url, forward_headers } });
    await sendRequest(server.url, { body: "{}", headers: { ...SENT, "content-type": "application/json" } });
    const { headers } = backend.requests[0]!;
    expect(Object.keys(SENT).filter((name) => name in headers)).toEqual(expected);
    expect(headers["content-type"]).toBe("application/json");
    expect(Object.keys(headers).filter((name) => name.startsWith("mqb."))).toEqual([]);
  });

  it.each([
    [
      ["X-Other", "Authorization"],
      ["mqb.src.http_authorization", "x-other"],
    ],
    [["x-github-*"], ["x-github-event"]],
    [[], []],
  ])("%j on an input keeps %j", async (forward_headers, expected) => {
    const publisher = new CollectingPublisher();
    const plugins = [fakePlugin({ collect: { publisher } })];
    await using server = await listening({ forward_headers }, { collect: {} }, { plugins });
    await sendRequest(server.url, { body: "{}", headers: SENT });
    const always = ["http_method", "http_path", "http_query", "http_version"];
    await eventually(() => publisher.messages.length > 0, "the message");
    expect([...publisher.messages[0]!.metadata.keys()].sort()).toEqual([...always, ...expected]);
  });

  it("does not let a sender replace configured credentials", async () => {
    await using backend = await httpStub(() => ({ body: "" }));
    const output = { url: backend.url, forward_headers: ["authorization"], basic_auth: ["u", "p"] };
    await using server = await listening({}, { http: output });
    await sendRequest(server.url, { body: "{}", headers: SENT });
    expect(backend.requests[0]!.headers.authorization).toBe("Basic dTpw");
  });
});

describe("a URL template", () => {
  it("keeps each value within its segment or parameter, and rejects a message without one", async () => {
    await using backend = await httpStub(() => ({ body: "" }));
    await using opened = await sink({ url: `${backend.url}/o/\${payload:id}?q=\${payload:id}`, batch_concurrency: 1 });
    const messages = [{ id: 7 }, { id: "../a?b&c" }, { id: ".." }, {}].map((row) => new Message(JSON.stringify(row)));
    const outcomes = await opened.end.send(batchOf(messages), forever());
    expect(outcomes!.map(({ type }) => type)).toEqual(["replied", "replied", "failed", "failed"]);
    expect(backend.requests.map(({ path }) => path)).toEqual(["/o/7?q=7", "/o/..%2Fa%3Fb%26c?q=..%2Fa%3Fb%26c"]);
  });
});
