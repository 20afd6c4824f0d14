import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const PLUGIN = fileURLToPath(new URL("fixtures/picky.mjs", import.meta.url));
const DLQ = { dlq: { endpoint: { file: { path: "dead.jsonl" } } } };
const RETRY = { retry: { max_attempts: 2, initial_interval_ms: 1 } };
const INPUT = { file: { path: "in.txt", format: "raw", source_metadata: true } };
const route = "orders";

/** The `picky` sink appends to its file and rejects the payloads that `rules.json` lists. */
function setUp(
  lines: string[],
  output: object = { picky: { path: "out.txt" }, middlewares: [RETRY, DLQ] },
  input = {},
) {
  const folder = scratchFolder();
  const path = (name: string): string => join(folder.path, name);
  const read = (name: string): string => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
  const setRules = (rules: Record<string, string>): void => writeFileSync(path("rules.json"), JSON.stringify(rules));
  const configure = (changed: object): void =>
    writeFileSync(
      path("config.yml"),
      JSON.stringify({ routes: { orders: { input: { ...INPUT, ...input }, output: changed } } }),
    );
  writeFileSync(path("in.txt"), lines.map((line) => `${line}\n`).join(""));
  configure(output);
  setRules({});
  const newHost = () => createHost({ installation, cwd: folder.path, environment: {}, plugins: [PLUGIN] });
  const host = newHost();
  const controller = new AbortController();
  let running: Promise<void> | undefined;
  onTestFinished(async () => {
    controller.abort();
    await running;
    folder.remove();
  });
  const { signal } = controller;
  const list = (options = {}) => host.execute(operations.dlqList, { route, ...options });
  return {
    host,
    path,
    read,
    setRules,
    configure,
    list,
    listed: async () => (await list()).letters.map(({ payload }) => payload),
    replay: (options = {}) => host.execute(operations.dlqReplay, { route, ...options }),
    drain: () => newHost().supervisor.run({ signal, metrics: false, drain: true }),
    async start() {
      running = host.supervisor.run({ signal, metrics: false });
      await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
    },
  };
}

describe("dlq_list", () => {
  it("reports the code, attempts, position and time of each letter, and consumes nothing", async () => {
    const { setRules, drain, list, read } = setUp(["a", "b", "c", "d"]);
    setRules({ b: "permanent", c: "retryable", d: "permanent" });
    await drain();
    const stored = read("dead.jsonl");
    const listing = await list({ limit: 2 });
    expect(listing).toMatchObject({
      letters: [
        { payload: "b", reason: "PICKY_permanent", attempts: 1, position: expect.stringContaining("file_record=1") },
        { payload: "c", reason: "PICKY_retryable", attempts: 2, failed_at: expect.stringMatching(/^\d{4}-.*Z$/) },
      ],
      reasons: [
        { reason: "PICKY_permanent", count: 2 },
        { reason: "PICKY_retryable", count: 1 },
      ],
      truncated: true,
    });
    expect(await list({ limit: 2 })).toEqual(listing);
    expect(read("dead.jsonl")).toBe(stored);
  });

  it("is empty before the route has run, and omits the letters of other routes", async () => {
    const { list, path } = setUp([]);
    expect(await list()).toEqual({ letters: [], reasons: [], truncated: false });
    const letter = { message_id: "1", payload: "x", metadata: { "mq_bridge.dlq.route": "other" } };
    writeFileSync(path("dead.jsonl"), `${JSON.stringify(letter)}\n`);
    expect((await list()).letters).toEqual([]);
  });

  it.each([
    [{ memory: { topic: "dead" } }, "reading could consume or lose them"],
    [{ file: { path: "dead.txt", format: "raw" } }, "format: raw does not store ids and metadata"],
    [{ file: { path: "dead.jsonl" }, middlewares: [{ suffix: {} }] }, "the suffix middleware changes them"],
  ])("rejects the endpoint %j", async (endpoint, reason) => {
    const { list } = setUp([], { picky: { path: "out.txt" }, middlewares: [{ dlq: { endpoint } }] });
    await expect(list()).rejects.toThrow(reason);
  });
});

describe("dlq_replay", () => {
  it("does not take a sender's metadata for configured", async () => {
    const line = JSON.stringify({ message_id: "1", payload: "a", metadata: { order: "delete" } });
    const { setRules, drain, replay, read } = setUp([line], undefined, { file: { path: "in.txt" } });
    setRules({ a: "permanent" });
    await drain();
    setRules({});
    await replay();
    expect(read("out.txt")).toBe("a\n");
  });

  it("replays each selected letter once, and keeps the others and those that fail again", async () => {
    const { setRules, drain, list, listed, replay, read } = setUp(["a", "b", "c", "d"]);
    setRules({ a: "permanent", b: "retryable", c: "permanent", d: "permanent" });
    await drain();
    setRules({ d: "permanent" });
    const ids = [(await list()).letters[2]!.id];
    expect(await replay({ ids })).toMatchObject({ replayed: 1, failed: 0 });
    expect(await replay({ ids })).toMatchObject({ replayed: 0, missing: ids });
    expect(await replay({ reason: "PICKY_permanent" })).toMatchObject({ replayed: 1, failed: 1 });
    expect(await listed()).toEqual(["b", "d"]);
    expect(read("out.txt")).toBe("c\na\n");
  });

  it("applies only the middlewares that the dlq wraps", async () => {
    const middlewares = [{ suffix: { text: "-inner" } }, DLQ, { suffix: { text: "-outer" } }];
    const input = { middlewares: [{ suffix: { text: "-input" } }] };
    const { setRules, drain, replay, read } = setUp(["a"], { picky: { path: "out.txt" }, middlewares }, input);
    setRules({ "a-input-outer-inner": "permanent" });
    await drain();
    setRules({});
    await replay();
    expect(read("out.txt")).toBe("a-input-outer-inner\n");
  });

  it("returns a letter to the branch that rejected it, even after its middlewares were edited", async () => {
    const branches = (middlewares: object[]) => ({
      fanout: [
        { picky: { path: "one.txt" }, middlewares },
        { picky: { path: "two.txt" }, middlewares: [{ suffix: { text: "2" } }, ...middlewares] },
      ],
    });
    const { setRules, drain, configure, replay, read } = setUp(["a"], branches([DLQ]));
    setRules({ a2: "permanent" });
    await drain();
    setRules({});
    configure(branches([RETRY, DLQ]));
    await replay();
    expect([read("one.txt"), read("two.txt")]).toEqual(["a\n", "a2\n"]);
  });

  describe("after the outputs were edited", () => {
    const branch = (path: string, text = path) => ({ picky: { path }, middlewares: [{ suffix: { text } }, DLQ] });
    async function rejectedBySecondBranch() {
      const lab = setUp(["a"], { fanout: [branch("1"), branch("2")] });
      lab.setRules({ a2: "permanent" });
      await lab.drain();
      lab.setRules({});
      return lab;
    }

    it("follows a branch that has moved", async () => {
      const { configure, replay, read } = await rejectedBySecondBranch();
      configure({ fanout: [branch("2"), branch("1")] });
      await replay();
      expect([read("1"), read("2")]).toEqual(["a1\n", "a2\n"]);
    });

    it("distinguishes branches that differ only in their middlewares", async () => {
      const { configure, replay, read } = await rejectedBySecondBranch();
      configure({ fanout: [branch("2"), branch("2", "x")] });
      await replay();
      expect(read("2")).toBe("a2\n");
    });

    it.each([
      ["removed", [branch("1")]],
      ["replaced", [branch("3"), branch("1")]],
      ["split", [branch("2", "x"), branch("2", "y")]],
    ])("keeps a letter whose branch was %s", async (_, fanout) => {
      const { configure, replay, listed } = await rejectedBySecondBranch();
      configure({ fanout });
      const errors = [{ error: expect.stringContaining("--to output.fanout[0].middlewares[1]") }];
      expect(await replay()).toMatchObject({ replayed: 0, failed: 1, errors });
      expect(await listed()).toEqual(["a"]);
    });

    it("sends such a letter to the dlq that the caller names", async () => {
      const { configure, replay, read } = await rejectedBySecondBranch();
      configure({ fanout: [branch("3"), branch("1")] });
      await expect(replay({ to: "output" })).rejects.toThrow("it has no dlq at output");
      await replay({ to: "output.fanout[0].middlewares[1].dlq" });
      expect([read("1"), read("3")]).toEqual(["a1\n", "a3\n"]);
    });

    it("uses the corrected options of the route's own output", async () => {
      const { setRules, drain, configure, replay, read } = setUp(["a"], branch("1"));
      setRules({ a1: "permanent" });
      await drain();
      configure(branch("2"));
      await replay();
      expect(read("2")).toBe("a2\n");
    });
  });

  it("keeps every undelivered letter when the output fails during the replay", async () => {
    const { setRules, drain, listed, replay, read } = setUp(["a", "b"]);
    setRules({ a: "permanent", b: "permanent" });
    await drain();
    setRules({ b: "connection" });
    await expect(replay()).rejects.toThrow("the output failed after 1 were replayed");
    expect(await listed()).toEqual(["b"]);
    expect(read("out.txt")).toBe("a\n");
  });

  it("reports an interruption, and keeps the remaining letters", async () => {
    const { host, setRules, drain, listed } = setUp(["a"]);
    setRules({ a: "permanent" });
    await drain();
    setRules({});
    const replay = host.execute(operations.dlqReplay, { route }, { signal: AbortSignal.abort() });
    await expect(replay).rejects.toThrow("interrupted after 0 were replayed");
    expect(await listed()).toEqual(["a"]);
  });

  it("sends nothing if it cannot record its progress", async () => {
    const { setRules, drain, listed, replay, read, path } = setUp(["a"]);
    setRules({ a: "permanent" });
    await drain();
    setRules({});
    mkdirSync(path("dead.jsonl.replayed"));
    await expect(replay()).rejects.toThrow("dead.jsonl.replayed");
    rmSync(path("dead.jsonl.replayed"), { recursive: true });
    expect([await listed(), read("out.txt")]).toEqual([["a"], ""]);
  });

  it("shares the exclusive sink of a running route, and overlapping replays deliver once", async () => {
    const { setRules, start, listed, replay, read, path } = setUp(["a"]);
    setRules({ a: "permanent" });
    await start();
    await expect.poll(listed).toEqual(["a"]);
    setRules({});
    await Promise.allSettled([replay(), replay()]);
    appendFileSync(path("in.txt"), "b\n");
    await expect.poll(() => read("out.txt")).toBe("a\nb\n");
    expect(await listed()).toEqual([]);
  });
});

describe("route_send", () => {
  it("passes a message through the middlewares of a route that is waiting for its source", async () => {
    const input = { middlewares: [{ suffix: { text: "!" } }] };
    const { host, start, read, path, setRules } = setUp([], { picky: { path: "out.txt" } }, input);
    await start();
    const send = (payload: string) => host.execute(operations.routeSend, { name: route, payload, encoding: "base64" });
    expect(await send(btoa("test"))).toMatchObject({ acknowledged: true });
    appendFileSync(path("in.txt"), "a\n");
    await expect.poll(() => read("out.txt")).toBe("test!\na!\n");
    setRules({ "busy!": "retryable" });
    expect(await send(btoa("busy"))).toMatchObject({ acknowledged: false, error: "rejected busy!" });
    await expect(send("not base64")).rejects.toThrow("invalid base64");
    await host.execute(operations.routePause, { name: route });
    await expect(send("")).rejects.toThrow("it is paused");
  });
});

describe("stored dead letters", () => {
  const metadata = {
    authorization: "Bearer hidden",
    "X-Gitlab-Token": "hidden",
    "private-token": "hidden",
    "cf-access-jwt-assertion": "hidden",
    http_query: "access_token=hidden&page=2",
    referer: "https://user:hidden@host/?api_key=hidden",
    kind: "order",
  };
  const input = { file: undefined, static: { body: "bad", metadata } };

  it("hold no credentials, and can be replayed", async () => {
    const { setRules, drain, read, replay } = setUp([], undefined, input);
    setRules({ bad: "permanent" });
    await drain();
    expect(read("dead.jsonl")).not.toContain("hidden");
    expect(JSON.parse(read("dead.jsonl").split("\n", 1)[0]!).metadata).toMatchObject({
      kind: "order",
      http_query: "page=2",
    });
    setRules({});
    expect(await replay()).toMatchObject({ failed: 0 });
    expect(read("out.txt")).toContain("bad");
  });

  it("keep credentials on request", async () => {
    const middlewares = [{ dlq: { ...DLQ.dlq, keep_credentials: true } }];
    const { setRules, drain, read } = setUp([], { picky: { path: "out.txt" }, middlewares }, input);
    setRules({ bad: "permanent" });
    await drain();
    expect(JSON.parse(read("dead.jsonl").split("\n", 1)[0]!).metadata).toMatchObject(metadata);
  });

  it.runIf(process.platform !== "win32")("are readable only by their owner, like positions", async () => {
    const middlewares = [{ dlq: { endpoint: { file: { path: "dead/letters.jsonl" } } } }];
    const group = { file: { ...INPUT.file, mode: "group_subscribe", group_id: "g" } };
    const phases = { endpoints: [group, { static: "x" }], cursor_id: "c", checkpoint_store: "state/phase.json" };
    const output = { picky: { path: "out.txt" }, middlewares };
    const { setRules, drain, path, replay } = setUp(["bad"], output, { file: undefined, sequence: phases });
    setRules({ bad: "permanent" });
    await drain();
    setRules({});
    await replay();
    const modeOf = (name: string): number => statSync(path(name)).mode & 0o777;
    for (const name of ["dead/letters.jsonl", "dead/letters.jsonl.replayed", "in.txt.g.offset", "state/phase.json"])
      expect(modeOf(name), name).toBe(0o600);
    expect(["dead", "state"].map(modeOf)).toEqual([0o700, 0o700]);
  });
});
