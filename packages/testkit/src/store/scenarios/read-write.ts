import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import type { WriteResult } from "@mqb/core/plugin";
import type { StoreScenario } from "../types.ts";

export const absentKeys: StoreScenario = {
  name: "absent keys read as undefined, by position, and may be deleted",
  async run(lab) {
    const store = await lab.open();
    await store.putMany([{ key: "b", value: Buffer.from("1") }]);
    const found = await store.getMany(["a", "b", "c"]);
    deepEqual(
      found.map((entry) => entry?.key),
      [undefined, "b", undefined],
    );
    await store.deleteMany(["a", "c"]);
    deepEqual((await store.getMany(["b"]))[0]?.key, "b");
  },
};

export const emptyLists: StoreScenario = {
  name: "empty requests return empty results",
  async run(lab) {
    const store = await lab.open();
    deepEqual(await store.getMany([]), []);
    deepEqual(await store.putMany([]), []);
    await store.deleteMany([]);
  },
};

export const putGetDelete: StoreScenario = {
  name: "entries can be written, read and deleted, and every write changes the version",
  async run(lab) {
    const store = await lab.open();
    const first = await store.putMany([
      { key: "a", value: Buffer.from("1") },
      { key: "b", value: Buffer.from("2") },
      { key: "c", value: Buffer.from("3") },
    ]);
    deepEqual(
      first.map((result) => result.type),
      ["written", "written", "written"],
    );

    const read = await store.getMany(["c", "a", "a"]);
    deepEqual(
      read.map((entry) => entry && [entry.key, Buffer.from(entry.value).toString(), entry.expiresAt]),
      [
        ["c", "3", undefined],
        ["a", "1", undefined],
        ["a", "1", undefined],
      ],
    );
    equal(read[1]!.version, versionOf(first[0]), "a read gives the version of the write");

    const [again] = await store.putMany([{ key: "a", value: Buffer.from("1") }]);
    notEqual(versionOf(again), read[1]!.version, "the same value is a new version too");

    await store.deleteMany(["a", "c"]);
    const left = await store.getMany(["a", "b", "c"]);
    deepEqual(
      left.map((entry) => entry && Buffer.from(entry.value).toString()),
      [undefined, "2", undefined],
    );
  },
};

function versionOf(result: WriteResult | undefined): string | undefined {
  return result?.type === "written" ? result.version : undefined;
}

export const orderWithinCall: StoreScenario = {
  name: "writes of one call to the same key are applied in order",
  async run(lab) {
    const store = await lab.open();
    const results = await store.putMany([
      { key: "a", value: Buffer.from("first") },
      { key: "b", value: Buffer.from("other") },
      { key: "a", value: Buffer.from("second"), expectedVersion: null },
      { key: "a", value: Buffer.from("third") },
    ]);
    deepEqual(
      results.map((result) => result.type),
      ["written", "written", "conflict", "written"],
      "the write that expects the key to be absent comes after the first one",
    );
    const [entry] = await store.getMany(["a"]);
    equal(Buffer.from(entry!.value).toString(), "third");
    const last = results[3]!;
    equal(entry!.version, last.type === "written" && last.version);
  },
};

export const values: readonly StoreScenario[] = [
  {
    name: "preserves empty, binary and 1 MiB values",
    async run(lab) {
      const store = await lab.open();
      const all = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
      const large = Buffer.alloc(1024 * 1024, all);
      await store.putMany([
        { key: "empty", value: new Uint8Array(0) },
        { key: "all", value: all },
        { key: "large", value: large },
      ]);
      const [empty, every, big] = await store.getMany(["empty", "all", "large"]);
      ok(empty, "an empty value is not an absent one");
      equal(empty.value.length, 0);
      ok(all.equals(every!.value));
      ok(large.equals(big!.value));
    },
  },
  {
    name: "a stored value does not change with the buffer that it was written from or read into",
    async run(lab) {
      const store = await lab.open();
      const buffer = Buffer.from("written");
      await store.putMany([{ key: "a", value: buffer.subarray(0, 4) }]);
      buffer.fill("x");
      const [first] = await store.getMany(["a"]);
      equal(Buffer.from(first!.value).toString(), "writ");
    },
  },
];

const KEYS = [
  "k".repeat(255),
  "é".repeat(255),
  "__proto__",
  "constructor",
  "",
  " ",
  "a",
  "A",
  "a ",
  "../../etc/passwd",
  "a/b\\c:d*e?f",
  "line\nbreak\ttab",
  "quote'\"`;--",
  "%_$1{}",
  "zero\u0000byte",
  "e\u0301",
  "\u00e9",
  "日本語 🚀",
];

export const arbitraryKeys: StoreScenario = {
  name: "arbitrary keys of up to 255 characters remain distinct",
  async run(lab) {
    const store = await lab.open();
    await store.putMany(KEYS.map((key, n) => ({ key, value: Buffer.from(String(n)) })));
    const expected = KEYS.map((key, n) => [key, String(n)]);
    const read = await store.getMany(KEYS);
    deepEqual(
      read.map((entry) => entry && [entry.key, Buffer.from(entry.value).toString()]),
      expected,
    );
    deepEqual(await store.getMany(["toString", "K".repeat(255), "k".repeat(254)]), [undefined, undefined, undefined]);
    await store.deleteMany(["__proto__", "a "]);
    deepEqual(
      (await store.getMany(["__proto__", "a ", "a", "constructor"])).map((entry) => entry?.key),
      [undefined, undefined, "a", "constructor"],
    );
  },
};

export const manyKeys: StoreScenario = {
  name: "thousands of keys fit into one call",
  async run(lab) {
    const store = await lab.open();
    const keys = Array.from({ length: lab.manyKeys }, (_, n) => `key ${n}`);
    const written = await store.putMany(keys.map((key) => ({ key, value: Buffer.from(key) })));
    equal(written.length, keys.length);
    const read = await store.getMany(keys);
    deepEqual(
      read.map((entry) => entry && Buffer.from(entry.value).toString()),
      keys,
    );
    await store.deleteMany(keys.slice(1));
    deepEqual(
      (await store.getMany(keys)).flatMap((entry) => (entry ? [entry.key] : [])),
      ["key 0"],
    );
  },
};
