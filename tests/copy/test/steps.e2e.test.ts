import compression from "@mqb/compression";
import { expandRoute, uris } from "@mqb/config/uri";
import { createBridge, createRegistry, formatPath, Message, silentLogger } from "@mqb/core";
import dedup from "@mqb/dedup";
import expression from "@mqb/expression";
import file from "@mqb/file";
import kafka from "@mqb/kafka";
import mongodb from "@mqb/mongodb";
import nats from "@mqb/nats";
import postgres from "@mqb/postgres";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { integer, pick, randomFrom, TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it } from "vitest";

const registry = createRegistry([
  standard,
  file,
  kafka,
  mongodb,
  nats,
  postgres,
  sqlite,
  expression,
  transform,
  dedup,
  compression,
  uris,
]);

interface Row {
  readonly k: number;
  readonly n: number;
}

/** A step in both spellings, and what it does to a list of rows. */
interface Model {
  readonly step: unknown;
  readonly inUri: string;
  apply(rows: Row[]): Row[];
}

const firstOf = (key: keyof Row) => (rows: Row[]) =>
  rows.filter((row, index) => rows.findIndex((other) => other[key] === row[key]) === index);
const unchanged = (rows: Row[]) => rows;

const METRICS: Model = { step: "metrics", inUri: "metrics", apply: unchanged };
const MODELS: readonly Model[] = [
  { step: { filter: "n > 5" }, inUri: "filter?n > 5", apply: (rows) => rows.filter(({ n }) => n > 5) },
  { step: { filter: "k <> 3" }, inUri: "filter?k <> 3", apply: (rows) => rows.filter(({ k }) => k !== 3) },
  { step: { deduplication: { key: "k" } }, inUri: "deduplication?key=k", apply: firstOf("k") },
  { step: { deduplication: { key: "n" } }, inUri: "deduplication?key=n", apply: firstOf("n") },
  {
    step: { edit: { compute: { n: "n * 2" } } },
    inUri: "edit?compute.n=n * 2",
    apply: (rows) => rows.map(({ k, n }) => ({ k, n: n * 2 })),
  },
  {
    step: { edit: { compute: { n: "n + k" } } },
    inUri: "edit?compute.n=n + k",
    apply: (rows) => rows.map(({ k, n }) => ({ k, n: n + k })),
  },
  {
    step: { transform: { mapping: { k: "n", n: "k" } } },
    inUri: "transform?mapping.k=n&mapping.n=k",
    apply: (rows) => rows.map(({ k, n }) => ({ k: n, n: k })),
  },
  { step: "retry", inUri: "retry", apply: unchanged },
  { step: { timeout: { timeout_ms: 600_000 } }, inUri: "timeout?timeout_ms=600000", apply: unchanged },
  { step: { dlq: { endpoint: "dead.jsonl" } }, inUri: "dlq?endpoint=dead.jsonl", apply: unchanged },
];

/** Writes the steps before `first` after the source's URI, and those from `last` after the target's. */
function shortRoute(models: readonly Model[], first: number, last: number) {
  const uri = (path: string, part: readonly Model[]) => [path, ...part.map(({ inUri }) => inUri)].join("|");
  return {
    from: uri("in.jsonl", models.slice(0, first)),
    steps: models.slice(first, last).map(({ step }) => step),
    to: uri("out.jsonl", models.slice(last)),
    exit_on_empty: true,
    batch_size: 7,
  };
}

const asLines = (rows: readonly object[]) => rows.map((row) => `${JSON.stringify(row)}\n`).join("");

async function run(dir: TempDir, config: unknown): Promise<unknown[]> {
  const route = createBridge({ registry, baseDir: dir.path, log: silentLogger }).route("r", config);
  await route.start();
  expect((await route.done).error).toBeUndefined();

  const lines = (await dir.read("out.jsonl")).split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

it.each(Array.from({ length: 100 }, (_, seed) => seed))("random steps apply in their order (seed %i)", async (seed) => {
  const random = randomFrom(seed);
  const rows = Array.from({ length: 30 }, () => ({ k: integer(random, 0, 12), n: integer(random, 0, 12) }));
  const models = Array.from({ length: integer(random, 2, 6) }, () => pick(random, MODELS));
  const first = integer(random, 0, models.length);
  const last = integer(random, first, models.length);
  const expected = models.reduce((result, { apply }) => apply(result), rows);
  const route = shortRoute(models, first, last);

  await using ofCopy = await TempDir.create();
  await ofCopy.write("in.jsonl", asLines(rows));
  const { config } = expandRoute("r", route, registry, { copy: {} });
  expect(await run(ofCopy, config), JSON.stringify(route)).toEqual(expected);

  // The route restarts halfway with `metrics` added, which must change neither its position nor the state of its steps.
  await using ofRoute = await TempDir.create();
  await ofRoute.write("in.jsonl", asLines(rows.slice(0, 15)));
  await run(ofRoute, route);
  await ofRoute.write("in.jsonl", asLines(rows));
  const measured = shortRoute(models.toSpliced(integer(random, 0, models.length), 0, METRICS), first, last);
  expect(await run(ofRoute, measured), JSON.stringify(measured)).toEqual(expected);
});

it("runs a handler after the route's steps and before those of the target", async () => {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", '{"n":1}\n');
  const steps = [{ edit: { compute: { n: "n + 1" } } }, { dlq: { endpoint: "dead.jsonl" } }];
  const route = { from: "in.jsonl", steps, to: "out.jsonl|edit?compute.n=n + 3", exit_on_empty: true };
  const handler = (message: Message) => new Message(JSON.stringify({ n: (message.json() as Row).n * 10 }));

  expect(await run(dir, { ...route, handler })).toEqual([{ n: 23 }]);
});

it.each(["a.json", "./a*"])("unwraps the records of %s while it follows, as a copy does", async (from) => {
  await using dir = await TempDir.create();
  await dir.write("a.json", '{"items":[{"n":1},{"n":2}]}');
  const bridge = createBridge({ registry, baseDir: dir.path, log: silentLogger });

  try {
    await bridge.route("r", { from, to: "out.jsonl" }).start();
    await expect.poll(() => dir.read("out.jsonl")).toBe('{"n":1}\n{"n":2}\n');
  } finally {
    await bridge.stop();
  }
});

it("reads a file again if it was rewritten after its first lines", async () => {
  await using dir = await TempDir.create();
  const route = { from: "in.jsonl", steps: [{ filter: "n > 1" }], to: "out.jsonl", exit_on_empty: true };
  const rows = Array.from({ length: 1000 }, () => ({ n: 1 }));
  await dir.write("in.jsonl", asLines(rows));
  await run(dir, route);

  await dir.write("in.jsonl", asLines(rows.with(500, { n: 2 })));
  expect(await run(dir, route)).toEqual([{ n: 2 }]);
  expect(await run(dir, route)).toEqual([{ n: 2 }]);
});

it("sets a field to a JSON value", async () => {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", '{"a":[1]}\n');
  const route = { from: "in.jsonl", to: "out.jsonl|edit?set.b=${payload:a | json}", exit_on_empty: true };
  expect(await run(dir, route)).toEqual([{ a: [1], b: [1] }]);
});

it("splits arrays for those branches of a fan-out that store records", () => {
  const branches = check({ from: "kafka://h/t", to: ["a.csv", "a.jsonl"] }).plan?.output.children;
  expect(branches?.map(({ middlewares }) => middlewares.map(({ name }) => name))).toEqual([["split"], []]);
});

it("resolves a short name for a source that is valid only with its position", () => {
  const { plan } = check({ from: "nats://h/orders.new", to: "out/${metadata:topic}.jsonl" });
  expect(plan?.output.config).toMatchObject({ path: "out/${metadata:mqb.src.nats_subject}.jsonl" });
});

it("reads the whole source if one branch of a fan-out is a full refresh", () => {
  const { plan } = check({ to: [{ uri: "a.db?table=t", load_mode: "replace" }, "a.jsonl"] });
  expect([plan?.input.input?.advances, plan?.options.exitOnEmpty]).toEqual([false, true]);
});

function check(route: object) {
  return createBridge({ registry }).check("r", { from: "in.jsonl", to: "out.jsonl", ...route });
}

describe("the sides of steps", () => {
  const dlq = { dlq: { endpoint: "dead.jsonl" } };
  const timeout = { timeout: { timeout_ms: 5 } };

  it.each<[object, string]>([
    [{ steps: [timeout, dlq, "retry"] }, "/ dlq retry timeout"],
    [{ steps: ["retry", "flatten", timeout, dlq] }, "/ dlq flatten retry timeout"],
    [{ from: "in.jsonl|retry", to: "out.jsonl|flatten|deduplication" }, "flatten deduplication / retry"],
    [{ steps: [{ edit: { mask: "card" } }, "flatten", dlq] }, "edit / dlq flatten"],
    [{ from: "postgres-cdc://u@h/d?publication=p", to: "file:a|edit?mask=card", dead_letter: "dead.jsonl" }, "edit /"],
    [
      { from: "mongodb://h/d?collection=c", to: "file:a|edit?mask=card", dead_letter: "dead.jsonl" },
      "edit / extended_json",
    ],
    [{ from: "kafka://h/t", to: "file:a|edit?mask=card", dead_letter: "dead.jsonl" }, "edit /"],
    [{ from: "kafka://h/t", to: { uri: "file:a", steps: [{ edit: { mask: "card" } }, dlq] } }, "/ dlq edit"],
    [{ steps: ["compression", "unpack", "pack", "compression"] }, "compression unpack / pack compression"],
    [{ from: "in.jsonl|compression", to: { uri: "file:a", steps: ["compression"] } }, "compression / compression"],
    [{ from: "kafka://h/t|metrics", to: "out.csv" }, "split metrics /"],
    [{ from: "kafka://h/t", to: "out.csv|edit?wrap=all" }, "/ edit"],
    [{ from: "kafka://h/t", to: "out.csv|flatten" }, "split / flatten"],
    [{ from: "kafka://h/t", to: "out.csv|transform?mapping.n=id" }, "split / transform"],
    [{ from: "kafka://h/t", to: "out.csv|transform?expression={n: id}" }, "split / transform"],
    [{ from: "kafka://h/t", to: "out.csv|transform?schema_file=row.json" }, "split / transform"],
    [{ from: "kafka://h/t", to: "out.csv|transform?mapping.n=$[0].id" }, "/ transform"],
    [{ from: "kafka://h/t", to: "out.csv|transform?expression={row: %24root}" }, "split / transform"],
  ])("%j runs as %s", (route, expected) => {
    const { plan, problems } = check(route);
    expect(problems.filter(({ level }) => level === "error")).toEqual([]);

    const names = [plan?.input, plan?.output].map((end) => end?.middlewares.map(({ name }) => name).toReversed());
    expect([names[0], "/", names[1]].flat().join(" ")).toBe(expected);
  });
});

it("runs --filter after the source is decoded, and --fields before the target is encoded", () => {
  const route = { from: "file:a|compression|edit?remove=a", to: "file:b|flatten|compression" };
  const { config } = expandRoute("r", route, registry, { copy: { filter: "a > 1", fields: "b" } });

  expect(config).toMatchObject({
    input: { middlewares: [{ edit: {} }, { filter: {} }, { compression: {} }] },
    output: { middlewares: [{ compression: {} }, { edit: { keep: "b" } }, { flatten: {} }] },
  });
});

it("gives a URI, a URI with options and an object the same defaults", () => {
  const forms = [
    "out.csv?csv.separator=;",
    { uri: "out.csv", csv: { separator: ";" } },
    { file: { path: "out.csv", csv: { separator: ";" } } },
  ];
  const [first, ...others] = forms.flatMap((to) => [
    check({ to }).plan?.output,
    check({ to: [to] }).plan?.output.children[0],
  ]);

  expect(first?.config).toMatchObject({ format: "csv", csv: { separator: ";" } });
  for (const other of others) expect(other?.config).toEqual(first?.config);
});

it.each<[object, string, RegExp]>([
  [{ steps: ["pack", { deduplication: {} }] }, "steps[1].deduplication", /cannot follow "pack"/],
  [{ steps: ["compression"] }, "steps[0]", /decode or encode/],
  [{ to: ["a.jsonl|deduplication"] }, "to[0].deduplication", /nested target/],
  [{ steps: ["metrics", { retry: { max_atempts: 1 } }] }, "steps[1].retry.max_atempts", /max_atempts/],
  [{ steps: [{ filter: "a", on_error: "drop" }] }, "steps[0].on_error", /one name/],
  [{ to: ["a.jsonl", { uri: "b.jsonl", fromat: "raw" }] }, "to[1].fromat", /fromat/],
  [{ to: { uri: "a.txt?format=raw", format: "csv" } }, "to", /twice/],
  [{ to: { uri: "a.jsonl", middlewares: [] } }, "to.middlewares", /long form/],
  [{ to: "out/{id}.jsonl" }, "to", /not a template/],
  [{ from: { uri: "in.csv", delimiter: ";" } }, "from", /separates records/],
  [{ to: "in.jsonl" }, "to.path", /also reads/],
  [{ to: { uri: "kafka://h/t", group_id: "g" } }, "to.group_id", /only on a source/],
  [{ to: "out/${gen:now | date}.csv" }, "to.path", /filter/],
  [{ to: null }, "to", /no "to"/],
  [{ output: null }, "output", /long form/],
])("reports %j at %s", (route, path, message) => {
  const errors = check(route).problems.filter(({ level }) => level === "error");
  expect(errors.map((error) => [formatPath(error.path), error.message])).toEqual([
    [path, expect.stringMatching(message)],
  ]);
});
