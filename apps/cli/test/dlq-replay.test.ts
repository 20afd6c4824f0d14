import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createHost, operations } from "@mqb/host";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const installation = {
  version: "0.0.0",
  folder: fileURLToPath(new URL("..", import.meta.url)),
  importPlugin: (name: string) => import(name),
};

const ORDER = { id: 2, q: "three", card: "y" };
const HASHED = createHash("sha256").update(ORDER.card).digest("hex");

const BROKEN = { edit: { compute: { t: "q * 2" } } };
const FIXED = { edit: { compute: { t: "id * 3" } } };
const REMOVE = { edit: { remove: "card" } };
const HASH = { edit: { hash: "card", hash_key: false } };
const DEDUP = { deduplication: { key: "id" } };
const FROM_FILE = { filter: "meta.file != null" };
const SWITCH = {
  switch: { when: [{ if: FROM_FILE.filter, to: { uri: "out.jsonl", steps: [REMOVE] } }], default: "other.jsonl" },
};
const RECORDS = "file:dead.jsonl?format=raw";
const DLQ = { dlq: { endpoint: "dead.jsonl" } };

/** A target that rejects every order, because none has this field. */
const REJECTING = "${payload:absent}.jsonl";
const CHANGED = "the steps that it has already passed have changed";

const HANDLER = `export default (message) => {
  const order = message.json();
  if (order.q === "fail") throw Object.assign(new Error("no"), { retryable: false });
  return { ...order, handled: (order.handled ?? 0) + 1 };
};`;

interface Case {
  readonly name: string;
  readonly input?: object;
  /** The route in which the message fails, and the one that replays it. */
  readonly before: object;
  readonly after: object;
  /** The `--to` of the replay. */
  readonly to?: string;
  /** The messages that the replay writes, or a part of the reason why it keeps the letter. */
  readonly expected: readonly object[] | string;
}

const lookup = (body: string) => ({
  lookup: { from: { static: { body, raw: true } }, into: "user", on_missing: "fail" },
});
const under = (uri: string, ...steps: object[]) => ({ to: { uri, steps } });
const withDlq = (route: object) => ({ ...route, dead_letter: undefined });
const branches = (uri: string, ...steps: object[]) => [{ uri, steps: [...steps, DLQ] }, "other.jsonl"];

const CASES: readonly Case[] = [
  {
    name: "a step before a mask",
    before: { steps: [BROKEN, REMOVE] },
    after: { steps: [FIXED, REMOVE] },
    expected: [{ id: 2, q: "three", t: 6 }],
  },
  {
    name: "a step after a hash",
    before: { steps: [HASH, BROKEN] },
    after: { steps: [HASH, FIXED] },
    expected: [{ ...ORDER, card: HASHED, t: 6 }],
  },
  {
    name: "a step that was removed",
    before: { steps: [BROKEN, REMOVE] },
    after: { steps: [REMOVE] },
    expected: [{ id: 2, q: "three" }],
  },
  {
    name: "a step that still fails",
    before: { steps: [BROKEN, REMOVE] },
    after: { steps: [BROKEN, REMOVE] },
    expected: "q is a string",
  },
  {
    name: "a step before which a mask was inserted",
    before: { steps: [HASH, BROKEN] },
    after: { steps: [HASH, { edit: { mask: "q" } }, FIXED] },
    expected: [{ id: 2, q: "*****", card: HASHED, t: 6 }],
  },
  {
    name: "a step whose earlier hash has changed",
    before: { steps: [HASH, BROKEN] },
    after: { steps: [{ edit: { hash: "card,q", hash_key: false } }, FIXED] },
    expected: `${CHANGED}, starting at steps[0].edit;`,
  },
  {
    name: "a step before which only pacing has changed",
    before: { steps: [{ limiter: { messages_per_second: 500 } }, HASH, BROKEN] },
    after: { steps: [HASH, { buffer: { max_messages: 2, max_delay_ms: 1 } }, FIXED] },
    expected: [{ ...ORDER, card: HASHED, t: 6 }],
  },
  {
    name: "a filter",
    before: { steps: [{ filter: "q * 2 > 1" }, REMOVE] },
    after: { steps: [{ filter: "id > 1" }, REMOVE] },
    expected: [{ id: 2, q: "three" }],
  },
  {
    name: "a step before a filter that discards it",
    before: { steps: [BROKEN, { filter: "t > 6" }] },
    after: { steps: [FIXED, { filter: "t > 6" }] },
    expected: [],
  },
  {
    name: "a transform",
    before: { steps: [{ transform: { schema: { type: "object", required: ["absent"] } } }, HASH] },
    after: { steps: [{ transform: { mapping: { card: "card" } } }, HASH] },
    expected: [{ card: HASHED }],
  },
  {
    name: "a step after a mapping whose order of fields has changed",
    before: { steps: [{ transform: { mapping: { q: "q", id: "id" }, sort_fields: true } }, BROKEN] },
    after: { steps: [{ transform: { mapping: { q: "q", id: "id" } } }, FIXED] },
    expected: [{ id: 2, q: "three", t: 6 }],
  },
  {
    name: "a step before a split",
    input: { ...ORDER, items: [{ n: 1, card: "a" }, { n: 2 }] },
    before: { steps: [BROKEN, { split: { path: "items" } }, REMOVE] },
    after: { steps: [FIXED, { split: { path: "items" } }, REMOVE] },
    expected: [{ n: 1 }, { n: 2 }],
  },
  {
    name: "one part of a split",
    input: { items: [{ id: 1, q: 1 }, ORDER] },
    before: { steps: [{ split: { path: "items" } }, BROKEN, REMOVE] },
    after: { steps: [{ split: { path: "items" } }, FIXED, REMOVE] },
    expected: [{ id: 2, q: "three", t: 6 }],
  },
  {
    name: "a lookup whose result is masked",
    before: { steps: [HASH, lookup("null"), { edit: { remove: "user.ssn" } }] },
    after: { steps: [HASH, lookup('{"name":"Ada","ssn":"1"}'), { edit: { remove: "user.ssn" } }] },
    expected: [{ ...ORDER, card: HASHED, user: { name: "Ada" } }],
  },
  {
    name: "a step after a deduplication",
    before: { steps: [DEDUP, BROKEN] },
    after: { steps: [DEDUP, FIXED] },
    expected: [{ ...ORDER, t: 6 }],
  },
  {
    name: "a step before a deduplication",
    before: { steps: [BROKEN, DEDUP] },
    after: { steps: [FIXED, DEDUP] },
    expected: "steps[1].deduplication, which can run only as messages are read",
  },
  {
    name: "a step that decodes",
    before: { from: { uri: "in.jsonl", steps: [{ compression: { algorithm: "gzip" } }] } },
    after: { from: { uri: "in.jsonl", steps: [{ compression: { algorithm: "zstd" } }] } },
    expected: "can run only as messages are read",
  },
  {
    name: "a step before one that reads the source's metadata",
    before: { steps: [BROKEN, FROM_FILE] },
    after: { steps: [FIXED, FROM_FILE] },
    expected: [{ ...ORDER, t: 6 }],
  },
  {
    name: "a step before a target whose filter reads the source's metadata",
    before: { steps: [BROKEN], ...under("out.jsonl", FROM_FILE) },
    after: { steps: [FIXED], ...under("out.jsonl", FROM_FILE) },
    expected: [{ ...ORDER, t: 6 }],
  },
  {
    name: "a step before a switch that selects a mask by the source's metadata",
    before: { steps: [BROKEN], to: SWITCH },
    after: { steps: [FIXED], to: SWITCH },
    expected: [{ id: 2, q: "three", t: 6 }],
  },
  {
    name: "a step before a new one that reads the source's metadata",
    before: { steps: [BROKEN] },
    after: { steps: [FIXED, FROM_FILE] },
    expected: "reads metadata of the source",
  },
  {
    name: "a step before a new target that reads the source's metadata",
    before: { steps: [BROKEN] },
    after: { steps: [FIXED], to: SWITCH },
    expected: "the target reads metadata of the source",
  },
  {
    name: "a step between a hash and one that a replay cannot run",
    before: { steps: [HASH, BROKEN, DEDUP] },
    after: { steps: [HASH, FIXED, DEDUP] },
    expected: "which a hash cannot",
  },
  {
    name: "a step before one that reads the source's metadata, which a record keeps",
    before: { steps: [BROKEN, FROM_FILE], dead_letter: RECORDS },
    after: { steps: [FIXED, FROM_FILE], dead_letter: RECORDS },
    expected: [{ ...ORDER, t: 6 }],
  },
  {
    name: "a step before a handler",
    before: { steps: [BROKEN], handler: "h.mjs", ...under("out.jsonl", HASH) },
    after: { steps: [FIXED], handler: "h.mjs", ...under("out.jsonl", HASH) },
    expected: [{ ...ORDER, card: HASHED, t: 6, handled: 1 }],
  },
  {
    name: "a step before a handler that the configuration lacks",
    before: { steps: [BROKEN], handler: "h.mjs" },
    after: { steps: [FIXED] },
    expected: "has not passed the route's handler",
  },
  {
    name: "a handler before which a mask was added",
    input: { ...ORDER, q: "fail" },
    before: { steps: [HASH], handler: "h.mjs" },
    after: { steps: [HASH, { edit: { remove: "q" } }], handler: "h.mjs" },
    expected: [{ id: 2, card: HASHED, handled: 1 }],
  },
  {
    name: "a target after a handler that the configuration lacks",
    before: { steps: [HASH], handler: "h.mjs", to: REJECTING },
    after: { steps: [HASH] },
    expected: [{ ...ORDER, card: HASHED, handled: 1 }],
  },
  {
    name: "a target after a handler before which a mask was added",
    before: { handler: "h.mjs", to: REJECTING },
    after: { steps: [REMOVE], handler: "h.mjs" },
    expected: CHANGED,
  },
  {
    name: "a target before which a mask was added",
    before: { to: REJECTING },
    after: { steps: [REMOVE] },
    expected: [{ id: 2, q: "three" }],
  },
  {
    name: "a dlq before which a mask was added",
    before: withDlq({ steps: [DLQ], to: REJECTING }),
    after: withDlq({ steps: [REMOVE, DLQ] }),
    expected: [{ id: 2, q: "three" }],
  },
  {
    name: "a dlq into which its hash was moved",
    before: withDlq({ steps: [HASH, DLQ], to: REJECTING }),
    after: withDlq(under("out.jsonl", HASH, DLQ)),
    expected: CHANGED,
  },
  {
    name: "a dlq before which a handler was added",
    before: withDlq({ steps: [DLQ], to: REJECTING }),
    after: withDlq({ steps: [DLQ], handler: "h.mjs" }),
    expected: "has not passed the route's handler",
  },
  {
    name: "a step before the mask of a branch",
    before: { steps: [BROKEN], to: branches("out.jsonl", HASH) },
    after: { steps: [FIXED], to: branches("out.jsonl", HASH) },
    expected: [{ ...ORDER, card: HASHED, t: 6 }],
  },
  {
    name: "a branch after a hash, before which a mask was added",
    before: withDlq({ to: { fanout: branches("out.jsonl", BROKEN), steps: [HASH] } }),
    after: withDlq({ to: { fanout: branches("out.jsonl", FIXED), steps: [HASH, { edit: { remove: "q" } }] } }),
    expected: [{ id: 2, card: HASHED, t: 6 }],
  },
  {
    name: "a branch after a hash that is sent to the whole target",
    before: { to: { fanout: branches("out.jsonl", BROKEN), steps: [HASH] } },
    after: { to: { fanout: branches("out.jsonl", FIXED), steps: [HASH] } },
    to: "dead_letter",
    expected: CHANGED,
  },
];

function configure(route: object, publishers?: object): void {
  const defaults = "input" in route ? {} : { from: "in.jsonl", to: "out.jsonl", dead_letter: "dead.jsonl" };
  folder.write("mqb.yaml", JSON.stringify({ publishers, routes: { r: { ...defaults, ...route } } }));
}

const newHost = () => createHost({ installation, cwd: folder.path, environment: {} });

async function drain(): Promise<void> {
  await newHost().supervisor.run({ signal: new AbortController().signal, metrics: false, drain: true });
}

/** Runs a route on one message, which must become a dead letter. */
async function failIn(route: object, input: object = ORDER, publishers?: object): Promise<void> {
  folder.write("in.jsonl", `${JSON.stringify(input)}\n`);
  folder.write("h.mjs", HANDLER);
  configure(route, publishers);
  await drain();
  expect(await newHost().execute(operations.dlqList, { route: "r" })).toMatchObject({ total: 1 });
}

function written(): unknown[] {
  const path = join(folder.path, "out.jsonl");
  const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n") : [];
  return lines.filter(Boolean).map((line) => JSON.parse(line));
}

/** Returns the messages that a replay has written, or its error. Checks that the letter remains only after an error. */
async function replay(state: "stopped" | "running", to?: string): Promise<unknown[] | string> {
  const host = newHost();
  const stop = new AbortController();
  const running = state === "running" ? host.supervisor.run({ signal: stop.signal, metrics: false }) : undefined;
  const earlier = written().length;
  try {
    if (running) await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
    const { errors } = await host.execute(operations.dlqReplay, { route: "r", to });
    const messages = written().slice(earlier);

    expect(await host.execute(operations.dlqList, { route: "r" })).toMatchObject({ total: errors.length });
    if (errors[0]) expect(messages).toEqual([]);
    return errors[0]?.error ?? messages;
  } finally {
    stop.abort();
    await running;
  }
}

describe.each(["stopped", "running"] as const)("a replay into a %s route", (state) => {
  it.each(CASES)("of the letter of $name", async ({ input, before, after, to, expected }) => {
    await failIn(before, input);
    configure(after);
    expect(await replay(state, to)).toEqual(
      typeof expected === "string" ? expect.stringContaining(expected) : expected,
    );
  });
});

it("gives the same result as a new message, or none, however the steps are rearranged", async () => {
  const MASK = { edit: { mask: "q" } };
  const failing = [
    { steps: [HASH, BROKEN] },
    { steps: [BROKEN, HASH] },
    { steps: [HASH], ...under("out.jsonl", BROKEN) },
    under("out.jsonl", HASH, BROKEN),
  ];
  const orders = [[FIXED], [HASH, FIXED], [FIXED, HASH], [MASK, HASH, FIXED], [HASH, MASK, FIXED]];
  const corrected = orders.flatMap((steps) =>
    [0, 1, steps.length].map((cut) => ({ steps: steps.slice(0, cut), ...under("out.jsonl", ...steps.slice(cut)) })),
  );
  const reset = (): void => {
    rmSync(folder.path, { recursive: true });
    mkdirSync(folder.path);
  };

  const letters: string[] = [];
  for (const route of failing) {
    reset();
    await failIn(route);
    letters.push(readFileSync(join(folder.path, "dead.jsonl"), "utf8"));
  }

  let replayed = 0;
  for (const route of corrected) {
    reset();
    folder.write("in.jsonl", `${JSON.stringify(ORDER)}\n`);
    configure(route);
    await drain();
    const ofNewMessage = written();

    for (const letter of letters) {
      rmSync(join(folder.path, "dead.jsonl.replayed"), { force: true });
      folder.write("dead.jsonl", letter);
      const result = await replay("stopped");
      expect(result, JSON.stringify(route)).toEqual(
        typeof result === "string" ? expect.stringContaining(CHANGED) : ofNewMessage,
      );
      replayed += Number(typeof result !== "string");
    }
  }
  // Two letters have passed no step. The other two need one of the four routes whose `steps` begin with the hash.
  expect(replayed).toBe(2 * corrected.length + 2 * 4);
}, 60_000);

it("replays from the command line", async () => {
  await failIn({ steps: [BROKEN, REMOVE] });
  configure({ steps: [FIXED, REMOVE] });
  expect(await folder.mqb(["dlq", "replay", "r", "--all"])).toMatchObject({ code: 0 });
  expect(written()).toEqual([{ id: 2, q: "three", t: 6 }]);
});

it("reports a letter that a filter discards", async () => {
  await failIn({ steps: [BROKEN] });
  configure({ steps: [FIXED, { filter: "id > 2" }] });
  const { stdout } = await folder.mqb(["dlq", "replay", "r", "--all"]);
  expect(stdout).toBe("replayed 1 dead letter, of which a step discarded 1\n");
});

describe("in mq-bridge's syntax", () => {
  const file = (path: string, format = "raw") => ({ file: { path, format } });
  const ends = { output: file("out.jsonl"), dead_letter: { file: { path: "dead.jsonl" } } };
  /** The last middleware of a list gets a message first. */
  const source = (...steps: object[]) => ({ ...file("in.jsonl"), middlewares: steps.toReversed() });

  it("ignores the progress that a sender claims", async () => {
    const route = (step: object) => ({ ...ends, input: { ...source(step, REMOVE), file: { path: "in.jsonl" } } });
    const envelope = (metadata: object) => ({ message_id: "1", payload: JSON.stringify(ORDER), metadata });

    // The letter of a message that has passed both steps shows the sender what to claim.
    const rejecting = { ...ends.output, middlewares: [BROKEN] };
    await failIn({ ...route(FIXED), output: rejecting }, envelope({}));
    const { metadata } = JSON.parse(readFileSync(join(folder.path, "dead.jsonl"), "utf8"));
    rmSync(join(folder.path, "dead.jsonl"));

    await failIn(route(BROKEN), envelope({ ...metadata, "MQB.DLQ.PASSED": metadata["mqb.dlq.passed"] }));
    expect(readFileSync(join(folder.path, "dead.jsonl"), "utf8")).not.toContain(metadata["mqb.dlq.passed"]);
    configure(route(FIXED));
    expect(await replay("stopped")).toEqual([{ id: 2, q: "three", t: 6 }]);
  });

  it("follows the steps of a named source", async () => {
    const route = { ...ends, input: { ref: "orders", middlewares: [REMOVE] } };
    await failIn(route, ORDER, { orders: source(BROKEN) });
    configure(route, { orders: source(FIXED) });
    expect(await replay("stopped")).toEqual([{ id: 2, q: "three", t: 6 }]);
  });

  it("keeps a letter from a branch of the source", async () => {
    const route = (step: object) => ({
      ...ends,
      input: { sequence: { endpoints: [source(step, REMOVE), file("empty.jsonl")] } },
    });
    folder.write("empty.jsonl", "");
    await failIn(route(BROKEN));
    configure(route(FIXED));
    expect(await replay("stopped")).toContain("it failed in the source");
  });

  it("keeps a letter of mq-bridge if a mask precedes the dlq", async () => {
    const metadata = { "mq_bridge.dlq.route": "r", "mq_bridge.dlq.error": "failed" };
    folder.write("dead.jsonl", `${JSON.stringify({ message_id: "1", payload: JSON.stringify(ORDER), metadata })}\n`);
    const output = { ...ends.output, middlewares: [{ dlq: { endpoint: ends.dead_letter } }] };

    configure({ input: source(REMOVE), output });
    expect(await replay("stopped")).toContain("does not record the steps");
    configure({ input: source(), output });
    expect(await replay("stopped")).toEqual([ORDER]);
  });
});

describe("a letter of release 0.1.0", () => {
  /** Writes the letter of a failure in `step`. It records no progress. */
  function writeLetter(step: string, path = "dead_letter"): void {
    const metadata = { "mq_bridge.dlq.route": "r", "mqb.dlq.step": step, "mqb.dlq.path": path };
    folder.write("dead.jsonl", `${JSON.stringify({ message_id: "1", payload: JSON.stringify(ORDER), metadata })}\n`);
  }

  it.each([
    ["output", { steps: [HASH], ...under("out.jsonl", FIXED) }, [{ ...ORDER, t: 6 }]],
    ["output", { handler: "./handler.mjs", ...under("out.jsonl", HASH) }, [{ ...ORDER, card: HASHED, handled: 1 }]],
    ["output", { steps: [FIXED], handler: "./handler.mjs" }, [{ ...ORDER, handled: 1 }]],
    ["handler", { steps: [HASH], handler: "./handler.mjs" }, [{ ...ORDER, handled: 1 }]],
  ])("that failed in the %s continues there", async (step, route, expected) => {
    folder.write("handler.mjs", HANDLER);
    writeLetter(step);
    configure(route);
    expect(await replay("stopped")).toEqual(expected);
  });

  it.each([
    ["in an unknown step of the source", "input", undefined, { steps: [REMOVE] }, "does not record the steps"],
    ["before or after a mask", "output", undefined, { steps: [HASH], handler: "./handler.mjs" }, "which hides fields"],
    ["in a handler that the configuration lacks", "handler", undefined, {}, "has not passed the route's handler"],
    [
      "in a dlq, which may have wrapped the handler",
      "output",
      "output.middlewares[0]",
      withDlq({ handler: "./handler.mjs", steps: [DLQ] }),
      "the letter of a dlq cannot reach",
    ],
  ])("that failed %s is kept", async (_, step, path, route, reason) => {
    folder.write("handler.mjs", HANDLER);
    writeLetter(step, path);
    configure(route);
    expect(await replay("stopped")).toContain(reason);
  });
});
