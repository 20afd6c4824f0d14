import expression from "@mqb/expression";
import { batchOf, describeError, isMqbError, Message, type MessageBatch } from "@mqb/sdk";
import { avroSchemaOf, setPayloadOrigins, slabBatch } from "@mqb/sdk/unstable";
import { CollectingPublisher, fakeContext, integer, pick, type Random, randomFrom, slabOf } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../../src/index.ts";
import { never } from "../support.ts";
import { editByReference, flattenByReference, type Options, type Path, Rejected } from "./reference.ts";
import { NAMES, print, randomDocument, type Tree } from "./trees.ts";

const CONFIGURATIONS = 400;
const CHANGE = new Map([["mqb.change.operation", "insert"]]);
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
  reference: (tree: Tree, isChange: boolean) => string,
) {
  const { publisher, sink } = await open(name, config);
  const counts = { written: 0, rejected: 0 };

  for (const toBatch of [slabOf, batchOf, slabOf]) {
    const inputs = Array.from({ length: integer(random, 1, 12) }, () => ({
      tree: randomDocument(random),
      isChange: random() < 0.2,
    }));
    const messages = inputs.map(({ tree, isChange }) => new Message(print(tree), isChange ? CHANGE : undefined));
    const before = sink.messages.length;
    const outcomes = await publisher.send(toBatch(messages), never);
    const written = sink.messages.slice(before);

    for (const [at, { tree, isChange }] of inputs.entries()) {
      const outcome = outcomes?.[at];
      const error = outcome?.type === "failed" ? outcome.error : undefined;
      const actual = isMqbError(error) ? `${error.code} ${describeError(error)}` : written.shift()!.text();
      const context = `${JSON.stringify(config)} on ${print(tree)}`;

      const expected = attempt(() => reference(tree, isChange));
      if (expected instanceof Rejected) expect(actual, context).toContain(expected.message);
      else expect(actual, context).toBe(expected);
      counts[error ? "rejected" : "written"]++;
    }
  }
  return counts;
}

function attempt(compute: () => string): string | Rejected {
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
      const counts = await compare(random, "edit", configOf(options), (tree, isChange) =>
        editByReference(tree, options, isChange),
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
      written += (await compare(random, "flatten", {}, flattenByReference)).written;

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
