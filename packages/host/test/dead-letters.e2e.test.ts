import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import v8 from "node:v8";
import { createRedactor } from "@mqb/config";
import { systemClock } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createHost, type HostOptions, operations } from "../src/index.ts";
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
  options: Partial<HostOptions> = {},
) {
  const folder = scratchFolder();
  const path = (name: string): string => join(folder.path, name);
  const read = (name: string): string => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
  const setRules = (rules: Record<string, string>): void => writeFileSync(path("rules.json"), JSON.stringify(rules));
  const configure = (changed: object, fields = {}): void =>
    writeFileSync(
      path("config.yml"),
      JSON.stringify({ routes: { orders: { input: { ...INPUT, ...input }, output: changed, ...fields } } }),
    );
  writeFileSync(path("in.txt"), lines.map((line) => `${line}\n`).join(""));
  configure(output);
  setRules({});
  const newHost = (own = {}) =>
    createHost({ installation, cwd: folder.path, environment: {}, plugins: [PLUGIN], ...own });
  const host = newHost(options);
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
    newHost,
    path,
    read,
    setRules,
    configure,
    list,
    listed: async () => (await list()).letters.map(({ payload }) => payload),
    replay: (options = {}) => host.execute(operations.dlqReplay, { route, ...options }),
    discard: (options = {}) => host.execute(operations.dlqDiscard, { route, ...options }),
    drain: () => newHost().supervisor.run({ signal, metrics: false, drain: true }),
    async start() {
      running = host.supervisor.run({ signal, metrics: false });
      await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
    },
  };
}

interface Stored {
  readonly payload?: string;
  readonly error?: string;
  readonly time?: number;
  readonly metadata?: object;
}

/** Starts with these letters in the file. */
function withLetters(letters: readonly Stored[], options?: Partial<HostOptions>) {
  const lab = setUp([], undefined, undefined, options);
  const lines = letters.map(({ payload = "x", error = "failed", time = 1, metadata }, index) => {
    const failure = { "mq_bridge.dlq.error": error, "mq_bridge.dlq.timestamp_ms": String(time), "mqb.dlq.code": "DB" };
    const all = { ...metadata, ...failure, "mq_bridge.dlq.route": route };
    return `${JSON.stringify({ message_id: String(index + 1), payload: [...Buffer.from(payload)], metadata: all })}\n`;
  });
  writeFileSync(lab.path("dead.jsonl"), lines.join(""));
  return lab;
}

function withSecret(secret: string): Partial<HostOptions> {
  const redactor = createRedactor();
  redactor.add(secret);
  return { redactor };
}

describe("dlq_list", () => {
  it("pages by the time of the failure, and a removed letter does not shift the next page", async () => {
    const { list, discard } = withLetters([7, 3, 9, 1, 8, 2, 6, 4, 5].map((time) => ({ payload: `p${time}`, time })));
    const payloads = ({ letters }: Awaited<ReturnType<typeof list>>) => letters.map(({ payload }) => payload).join();
    const first = await list({ limit: 2 });
    await discard({ ids: [first.letters[0]!.id] });
    const second = await list({ limit: 2, after: first.next });
    const last = await list({ limit: 5, after: second.next });
    expect([first, second, last].map(payloads)).toEqual(["p1,p2", "p3,p4", "p5,p6,p7,p8,p9"]);
    expect(last).toMatchObject({ total: 8, truncated: false });
  });

  it("searches the whole payload, the metadata, the error and the ids", async () => {
    const long = `${"-".repeat(100_000)}Needle`;
    const { list } = withLetters([{ payload: long }, { metadata: { kind: "needle" } }, { error: "a NEEDLE" }, {}]);
    expect((await list({ search: "needle" })).total).toBe(3);
    const { id, message_id } = (await list()).letters[3]!;
    for (const search of [id, message_id]) expect(await list({ search })).toMatchObject({ letters: [{ id }] });
  });

  it.each<[string, string, Stored]>([
    ["escaped characters", 'say "a\\b"\n', { payload: 'SAY "a\\b"\n' }],
    ["the syntax of a pattern", "a.(b", { payload: "A.(B" }],
    ["Cyrillic letters", "иванов", { payload: "ИВАНОВ" }],
    ["the Kelvin sign", "300k", { payload: "300\u212a" }],
    ["a dotted capital I", "ali", { payload: "AL\u0130" }],
    ["a final sigma", "οδος", { payload: "ΟΔΟΣ" }],
    ["half of a surrogate pair", "\ud83d", { payload: "📦" }],
    ["a mask", "u:***@", { payload: "postgres://u:pass-word@db" }],
    ["JSON that masking has rewritten", '"n":"aa"', { payload: 'x://h?o={"token":"t", "n": "\\u0061a"}' }],
    ["a URL that masking has decoded", "nats://u", { payload: "x://h?to=nats%3A%2F%2Fu%3Asecret1%40db" }],
    ["a URL without its credentials", "/?page=2", { metadata: { referer: "https://h/?token=abc&page=2" } }],
    ["a metadata key", "trace-id", { metadata: { "Trace-Id": "1" } }],
    ["a position", "offset=7", { metadata: { "mqb.dlq.position": "kafka_offset=7" } }],
  ])("finds %s as a letter shows them", async (_, search, letter) => {
    const { list } = withLetters([{ payload: "a-(b" }, { ...letter, time: 2 }]);
    expect(await list({ search })).toMatchObject({ total: 1, letters: [{ failed_at: new Date(2).toISOString() }] });
  });

  it("gives identical letters the same ids on every page, in a search and in a discard", async () => {
    const { list, discard, path, read } = withLetters(
      Array.from({ length: 600 }, (_, n) => ({ time: 1 + ((n * 7) % 200) })),
    );
    // The id does not depend on this metadata.
    appendFileSync(path("dead.jsonl"), read("dead.jsonl").replaceAll('"metadata":{', '"metadata":{"kind":"copy",'));
    const idsOf = async (selection: object): Promise<string[]> => {
      const { letters, next } = await list({ limit: 100, ...selection });
      return [...letters.map(({ id }) => id), ...(next ? await idsOf({ ...selection, after: next }) : [])];
    };

    const all = await idsOf({ limit: 1200 });
    const copies = all.filter((id) => id.endsWith("-2"));
    expect(copies).toHaveLength(600);
    expect(await idsOf({})).toEqual(all);
    expect(await idsOf({ search: "copy" })).toEqual(copies);
    expect(await idsOf({ search: all.at(-1), limit: 1 })).toEqual([all.at(-1)]);

    expect(await discard({ ids: copies })).toEqual({ discarded: 600, missing: [] });
    expect(await idsOf({})).toEqual(all.filter((id) => !copies.includes(id)));
  });

  it("does not confirm a guess of a secret", async () => {
    const secret = "hunter 22 horse";
    const letters = [{ payload: secret }, { error: secret }, { metadata: { note: secret, authorization: "hunter" } }];
    const { list, replay, discard } = withLetters(letters, withSecret(secret));
    for (const search of ["hunter", secret]) {
      expect((await list({ search })).total).toBe(0);
      expect(await replay({ search })).toMatchObject({ replayed: 0, failed: 0 });
      expect(await discard({ search, all: true })).toMatchObject({ discarded: 0 });
    }
    expect(JSON.stringify(await list())).not.toContain("hunter");
  });

  it("groups errors that differ only in their values", async () => {
    const errors = (word: string, number: number) => [
      `null value in column "total" violates not-null constraint: Failing row contains (${word}, null) (SQLSTATE 23502)`,
      `null value in column "owner" violates not-null constraint: Failing row contains (${word}, null) (SQLSTATE 23502)`,
      `invalid input syntax for type integer: "${word}"`,
      `Duplicate entry '${word}' for key 'PRIMARY' at row ${number}`,
      `HTTP 404: no user ${word}@example.org, request 7f-${number}`,
      `HTTP 422: no user ${word}@example.org, request 7f-${number}`,
    ];
    const { list } = withLetters([...errors("ada", 1), ...errors("grace", 20)].map((error) => ({ error })));
    const { causes } = (await list()).reasons[0]!;
    expect(causes.map(({ count }) => count)).toEqual([2, 2, 2, 2, 2, 2]);
    expect(causes[3]!.pattern).toBe("Duplicate entry … for key 'PRIMARY' at row …");
    expect((await list({ cause: causes[2]!.id })).letters.map(({ error }) => error.at(-2))).toEqual(["a", "e"]);
  });

  it("does not show one group per message", async () => {
    const { list } = withLetters([..."abcdefghijkk"].map((letter) => ({ error: `unknown city ${letter}` })));
    expect((await list()).reasons).toMatchObject([{ count: 12, causes: [{ pattern: "unknown city k", count: 2 }] }]);
  });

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
    expect(await list()).toEqual({ letters: [], reasons: [], total: 0, truncated: false });
    const letter = { message_id: "1", payload: "x", metadata: { "mq_bridge.dlq.route": "other" } };
    writeFileSync(path("dead.jsonl"), `${JSON.stringify(letter)}\n`);
    expect((await list()).letters).toEqual([]);
  });

  it.each([
    [{ memory: { topic: "dead" } }, "reading could consume or lose them"],
    [{ file: { path: "dead.txt", format: "raw" } }, "it stores only their payloads"],
    [{ file: { path: "dead.jsonl" }, middlewares: [{ suffix: {} }] }, "the suffix step changes them"],
  ])("rejects the endpoint %j", async (endpoint, reason) => {
    const { list } = setUp([], { picky: { path: "out.txt" }, middlewares: [{ dlq: { endpoint } }] });
    await expect(list()).rejects.toThrow(reason);
  });
});

describe("dlq_discard", () => {
  it("needs ids or all, spares later letters, and is durable", async () => {
    const { list, discard, newHost, read } = withLetters([
      { time: 1000 },
      { time: 2000 },
      { payload: "y", time: 3000 },
    ]);
    await expect(discard({ search: "x" })).rejects.toThrow("pass ids, or all: true");
    for (const until of ["1970-01-01 01:00:02+01", "1970-01-01T00:00:02"])
      expect(await list({ until })).toMatchObject({ total: 2 });
    const { until } = await list({ search: "x" });
    expect(await discard({ until, all: true })).toEqual({ discarded: 2, missing: [] });
    expect(await newHost().execute(operations.dlqReplay, { route })).toMatchObject({ replayed: 1 });
    expect(read("out.txt")).toBe("y\n");
  });
});

describe("the pending count", () => {
  it("includes earlier runs, follows the route and other processes, and is not read for each status", async () => {
    let now = 0;
    const clock = { ...systemClock, monotonic: () => now };
    const { host, newHost, start, list, replay, setRules, path } = withLetters([{}, {}, {}], { clock });
    const pending = async () => (await host.execute(operations.routeStatus, { name: route })).dead_letters_pending;
    const pendingLater = async (ms: number, expected: number) => {
      now += ms;
      await expect.poll(pending).toBe(expected);
    };
    await start();
    await expect.poll(pending).toBe(3);
    const ids = (await list()).letters.map(({ id }) => id);
    await replay({ ids: ids.slice(0, 1) });
    expect(await pending()).toBe(2);
    await newHost().execute(operations.dlqDiscard, { route, ids: ids.slice(1, 2) });
    expect(await pending()).toBe(2);
    await pendingLater(10_000, 1);

    setRules({ bad: "permanent" });
    await host.execute(operations.routeSend, { name: route, payload: "bad" });
    await expect.poll(pending).toBe(2);
    expect((await host.execute(operations.metrics, {})).text).toContain('mqb_dead_letters_pending{route="orders"} 2');
    rmSync(path("dead.jsonl"));
    await pendingLater(60_000, 0);
  });

  it("needs no memory for pending letters, while a listing fails before it exhausts the heap", async () => {
    const { host, start, list, discard, path, read } = withLetters(Array.from({ length: 10 }, () => ({})));
    const [first] = (await list()).letters;
    appendFileSync(path("dead.jsonl"), `${read("dead.jsonl").split("\n", 1)[0]}\n`.repeat(2));
    expect(await discard({ ids: [`${first!.id}-2`] })).toMatchObject({ discarded: 1 });
    // Enough for five ids.
    const heap = vi
      .spyOn(v8, "getHeapStatistics")
      .mockReturnValue({ ...v8.getHeapStatistics(), heap_size_limit: 2000 });
    onTestFinished(() => heap.mockRestore());

    await start();
    const pending = async () => (await host.execute(operations.routeStatus, { name: route })).dead_letters_pending;
    await expect.poll(pending).toBe(11);
    await expect(list()).rejects.toThrow("do not fit in the memory");
  });
});

describe("dlq_replay", () => {
  it("sends an edited payload, and keeps the letter if that fails too", async () => {
    const { list, listed, replay, setRules, read } = withLetters([{ payload: "key hunter22" }], withSecret("hunter22"));
    const ids = (await list()).letters.map(({ id }) => id);
    setRules({ wrong: "permanent" });
    await expect(replay({ payload: "right" })).rejects.toThrow("exactly one id");
    await expect(replay({ ids, payload: "new key ***" })).rejects.toThrow("stands for a secret");
    expect(await replay({ ids, payload: "wrong" })).toMatchObject({ failed: 1 });
    expect(await listed()).toEqual(["key ***"]);
    await replay({ ids, payload: "right" });
    expect([await listed(), read("out.txt")]).toEqual([[], "right\n"]);
  });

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
    await expect(replay()).rejects.toThrow("the target failed after 1 were replayed");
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

  it.each(['{"message_id":"01', "other text\n", ""])(
    "repeats nothing if its journal was replaced by %j",
    async (text) => {
      const { setRules, drain, replay, read, path } = setUp(["a"]);
      setRules({ a: "permanent" });
      await drain();
      setRules({});
      await replay();

      writeFileSync(path("dead.jsonl.replayed"), text);
      await expect(replay()).rejects.toThrow("has no valid header");
      expect([read("out.txt"), read("dead.jsonl.replayed")]).toEqual(["a\n", text]);
    },
  );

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

describe("a route's dead_letter", () => {
  const picky = { path: "out.txt" };
  const dead_letter = DLQ.dlq.endpoint;
  const suffix = { suffix: { text: "!" } };
  const validating = { middlewares: [{ filter: "a != 2" }] };

  it.each([
    ["a file", dead_letter],
    ["a raw file", { file: { path: "dead.jsonl", format: "raw" } }],
  ])(
    "in %s replays a letter of the output through its middlewares, and keeps one that a step rejects again",
    async (_, target) => {
      const lab = setUp(["invalid", '{"a":0}', '{"a":1}'], {}, validating);
      lab.configure({ picky, middlewares: [suffix] }, { dead_letter: target, on_error: "fail" });
      lab.setRules({ '{"a":0}!': "permanent" });
      await lab.start();
      await expect.poll(lab.listed).toHaveLength(2);
      const steps = (await lab.list()).letters.map(({ payload, step }) => [payload, step]);
      expect(Object.fromEntries(steps)).toEqual({ invalid: "input", '{"a":0}': "output" });

      lab.setRules({});
      expect(await lab.replay()).toMatchObject({ replayed: 1, failed: 1 });
      expect(lab.read("out.txt")).toBe('{"a":1}!\n{"a":0}!\n');
      expect(await lab.listed()).toEqual(["invalid"]);
    },
  );

  it("ignores the step that a sender claims, and lets the letter be copied back", async () => {
    const metadata = { "mqb.dlq.step": "output", "MQB.DLQ.STEP": "output", "mqb.dlq.path": "dead_letter" };
    const line = JSON.stringify({ message_id: "1", payload: [...Buffer.from("forged")], metadata });
    const lab = setUp([line], {}, { file: { path: "in.txt" }, ...validating });
    lab.configure({ picky }, { dead_letter });
    await lab.drain();

    expect(lab.read("dead.jsonl")).not.toContain("MQB.DLQ.STEP");
    for (const to of [undefined, "dead_letter"])
      expect(await lab.replay({ to })).toMatchObject({ replayed: 0, failed: 1 });
    expect(lab.read("out.txt")).toBe("");

    const filter = 'meta["mqb.dlq.step"] != "output"';
    await lab.host.execute(operations.copy, { source: "file:dead.jsonl", target: "back.txt", drain: true, filter });
    expect(lab.read("back.txt")).toBe("forged\n");
  });

  it("does not let a letter enter below the middlewares of the output", async () => {
    const lab = setUp(["a"]);
    lab.configure({ picky }, { dead_letter });
    lab.setRules({ a: "permanent" });
    await lab.drain();

    lab.setRules({});
    lab.configure({ picky, middlewares: [DLQ, suffix] }, { dead_letter });
    expect(await lab.replay({ to: "output.middlewares[0].dlq" })).toMatchObject({ replayed: 0, failed: 1 });
    expect(await lab.replay()).toMatchObject({ replayed: 1 });
    expect(lab.read("out.txt")).toBe("a!\n");
  });

  it("is probed, explained, tested and dry-run without a write", async () => {
    const { configure, host, read } = setUp(["invalid"], {}, validating);
    configure({ picky }, { dead_letter: { file: { path: "dead.jsonl", format: "raw" } } });

    expect(JSON.stringify(await host.execute(operations.doctor, {}))).toContain("dead_letter.file");
    expect(JSON.stringify(await host.execute(operations.explain, {}))).toContain("dead_letter.file");
    const document = JSON.stringify({ tests: [{ name: "t", input: ["x"], dead_letters: ["x"] }] });
    expect(await host.execute(operations.routeTest, { document })).toMatchObject([{ failures: [] }]);
    expect(await host.execute(operations.dryRun, {})).toMatchObject([{ messages: [{ outcome: "dead-lettered" }] }]);
    expect(read("dead.jsonl")).toBe("");
  });

  it.each([
    [{}, "MQB_CONFIG_DEAD_LETTER"],
    [{ response: {} }, "MQB_CONFIG_DEAD_LETTER"],
    [{ ...dead_letter, middlewares: [{ filter: "a > 1" }] }, "MQB_CONFIG_DEAD_LETTER"],
    [{ file: { path: "in.txt" } }, "MQB_LINT_SAME_FILE"],
    [{ picky }, "MQB_LINT_DEAD_LETTERS"],
  ])("%j is reported as %s", async (target, code) => {
    const { configure, host } = setUp([]);
    configure({ picky }, { dead_letter: target });
    expect(JSON.stringify(await host.execute(operations.check, {}))).toContain(code);
  });
});
