import expression from "@mqb/expression";
import { batchOf, describeError, isMqbError, Message, type MessageBatch } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { avroSchemaOf, setPayloadOrigins, slabBatch } from "@mqb/sdk/unstable";
import { CollectingPublisher, fakeContext, integer, pick, type Random, randomFrom, slabOf } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../../src/index.ts";
import { never } from "../support.ts";
import {
  type Change,
  DELETED_KEY,
  editByReference,
  flattenByReference,
  type Options,
  type Path,
  Rejected,
  type Result,
} from "./reference.ts";
import { NAMES, print, randomDocument, type Tree } from "./trees.ts";

const CONFIGURATIONS = 400;
/** A path cannot quote a name that has a quote. */
const PATH_NAMES = NAMES.filter((name) => !name.includes('"'));

function randomOptions(random: Random): Options {
  const name = () => pick(random, PATH_NAMES);
  const some = <T>(create: () => T): T[] =>
    random() < 0.3 ? Array.from({ length: integer(random, 1, 2) }, create) : [];
  const path = (others: Path) => (): Path => [
    name(),
    ...Array.from({ length: pick(random, [0, 0, 1, 1, 2]) }, () => pick(random, [name(), name(), ...others])),
  ];
  const pattern = path([0, "*"]);
  const targets = [name(), "z"];
  const set = some(path([1]));

  return {
    rename: new Map(some(name).map((from, at) => [from, targets[at]!])),
    // The reference does not model a field that is set twice, or inside another that is set.
    set: set
      .filter((one, at) => at === 0 || !one.every((step, depth) => step === (set[0]![depth] ?? step)))
      .map((one) => [one, random() < 0.5 ? 7 : { copy: name() }]),
    epoch: random() < 0.4 ? some(pattern) : [],
    hash: some(pattern),
    mask: some(pattern),
    // Without any option, a payload would pass unread.
    remove: [pattern(), ...some(pattern)],
    keep: some(path([])),
  };
}

function randomChange(random: Random): Change {
  const operation = pick(random, ["insert", "update", "update", "delete"] as const);
  return operation === "update" ? { operation, unchanged: NAMES.filter(() => random() < 0.4) } : { operation };
}

function metadataOf(change: Change): Map<string, string> {
  const metadata = new Map<string, string>([[CHANGE_METADATA.operation, change.operation]]);
  if (change.operation === "delete") metadata.set(CHANGE_METADATA.key, DELETED_KEY);
  if (change.operation === "update") metadata.set(CHANGE_METADATA.unchanged, JSON.stringify(change.unchanged));
  return metadata;
}

function configOf({ rename, set, epoch, hash, mask, remove, keep }: Options): object {
  const text = (path: Path) =>
    `$${path.map((step) => (typeof step === "number" || step === "*" ? `[${step}]` : `.${step}`)).join("")}`;
  const value = (source: Options["set"][number][1]) =>
    typeof source === "number" ? source : `\${payload:${source.copy}}`;
  return {
    rename: Object.fromEntries(rename),
    set: Object.fromEntries(set.map(([path, source]) => [text(path), value(source)])),
    epoch: Object.fromEntries(epoch.map((path) => [text(path), "s"])),
    hash: hash.map(text),
    hash_key: false,
    mask: mask.map(text),
    remove: remove.map(text),
    keep: keep.map(text),
  };
}

async function open(name: string, config: object) {
  const definition = plugin.middlewares![name]!;
  const validated = await definition.schema["~standard"].validate(config);
  if (validated.issues) throw new Error(JSON.stringify(validated.issues));

  const batches: MessageBatch[] = [];
  const sink = new CollectingPublisher();
  const send = sink.send.bind(sink);
  sink.send = (batch, signal) => {
    batches.push(batch);
    return send(batch, signal);
  };
  const publisher = await definition.output!(sink, validated.value, fakeContext({ plugins: [expression] }));
  return { publisher, sink, batches };
}

/** Sends random batches through a step, and returns how many results were payloads and how many errors. */
async function compare(
  random: Random,
  name: string,
  config: object,
  reference: (tree: Tree, change: Change | undefined) => Result,
  createChange: (random: Random) => Change,
) {
  const { publisher, sink } = await open(name, config);
  const counts = { written: 0, rejected: 0 };

  for (const toBatch of [slabOf, batchOf, slabOf]) {
    const inputs = Array.from({ length: integer(random, 1, 12) }, () => ({
      tree: randomDocument(random),
      change: random() < 0.4 ? createChange(random) : undefined,
    }));
    const messages = inputs.map(({ tree, change }) => new Message(print(tree), change && metadataOf(change)));
    const before = sink.messages.length;
    const outcomes = await publisher.send(toBatch(messages), never);
    const written = sink.messages.slice(before);

    for (const [at, { tree, change }] of inputs.entries()) {
      const outcome = outcomes?.[at];
      const error = outcome?.type === "failed" ? outcome.error : undefined;
      const message = error ? undefined : written.shift()!;
      const actual = isMqbError(error) ? `${error.code} ${describeError(error)}` : message!.text();
      const context = `${JSON.stringify([config, change])} on ${print(tree)}`;

      const expected = attempt(() => reference(tree, change));
      if (expected instanceof Rejected) expect(actual, context).toContain(expected.message);
      else {
        expect(actual, context).toBe(expected.payload);
        const unchanged = JSON.parse(message!.metadata.get(CHANGE_METADATA.unchanged) ?? "[]");
        expect(unchanged, context).toEqual(expected.unchanged ?? []);
      }
      counts[error ? "rejected" : "written"]++;
    }
  }
  return counts;
}

function attempt(compute: () => Result): Result | Rejected {
  try {
    return compute();
  } catch (error) {
    if (error instanceof Rejected) return error;
    throw error;
  }
}

describe("on random documents", () => {
  it("edit writes the bytes and the errors of the reference", async () => {
    const random = randomFrom(1);
    const total = { written: 0, rejected: 0 };
    for (let round = 0; round < CONFIGURATIONS; round++) {
      const options = randomOptions(random);
      const counts = await compare(
        random,
        "edit",
        configOf(options),
        (tree, change) => editByReference(tree, options, change),
        randomChange,
      );
      total.written += counts.written;
      total.rejected += counts.rejected;
    }

    expect(total.written).toBeGreaterThan(5000);
    expect(total.rejected).toBeGreaterThan(500);
  });

  it("flatten does too", async () => {
    const random = randomFrom(2);
    let written = 0;
    for (let round = 0; round < CONFIGURATIONS / 4; round++)
      written += (await compare(random, "flatten", {}, flattenByReference, () => ({ operation: "insert" }))).written;

    expect(written).toBeGreaterThan(1500);
  });
});

it.each([
  ["edit", { remove: "a" }],
  ["edit", { rename: { a: "c" }, metadata: { b: "${payload:c}" } }],
  ["flatten", {}],
])("%s %j returns a batch with a shared buffer", async (name, config) => {
  const { publisher, batches } = await open(name, config);
  await publisher.send(batchOf([new Message('{"a":1}'), new Message('{"a":2}')]), never);
  expect(batches[0]!.unsafeSlab?.starts).toHaveLength(2);
});

it("edit removes metadata that all messages of a batch share", async () => {
  const { publisher, sink } = await open("edit", { metadata: { token: null } });
  const slab = { bytes: Buffer.from("{}"), starts: Uint32Array.of(0), ends: Uint32Array.of(2) };
  const shared = new Map(Object.entries({ token: "secret", tenant: "a" }));
  await publisher.send(slabBatch(slab, undefined, shared), never);
  expect([...sink.messages[0]!.metadata]).toEqual([["tenant", "a"]]);
});

it.each([
  [{ metadata: { tenant: "a" } }, ["schema", "schema"]],
  [{ remove: "a" }, [undefined, "schema"]],
  [{ keep: "b" }, [undefined, undefined]],
])("after edit %j, only an unchanged payload has its origin", async (config, expected) => {
  const { publisher, batches } = await open("edit", config);
  const payloads = ['{"a":1}', '{"b":1}'].map((text) => new TextEncoder().encode(text));
  for (const { buffer } of payloads) setPayloadOrigins(buffer, () => ({ avro: "schema" }));

  await publisher.send(batchOf(payloads.map((payload) => new Message(payload))), never);
  expect(Array.from(batches[0]!, ({ payload }) => avroSchemaOf(payload))).toEqual(expected);
});
