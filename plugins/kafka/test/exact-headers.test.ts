import type { Metadata } from "@mqb/core/plugin";
import { describe, expect, it, vi } from "vitest";
import { EXACT_HEADERS } from "../src/wire/names.ts";
import { type Header, headersOf, metadataOf } from "./headers.ts";

const CASES: readonly (readonly [label: string, headers: readonly Header[]])[] = [
  ["invalid UTF-8", [["sig", Buffer.of(0, 255, 128)]]],
  [
    "names that are not UTF-8",
    [
      [Buffer.of(255), Buffer.from("a")],
      [Buffer.of(254), Buffer.from("b")],
    ],
  ],
  ["a null value", [["nul", null]]],
  [
    "a repeated name",
    [
      ["tag", Buffer.from("a")],
      ["x", Buffer.from("1")],
      ["tag", Buffer.from("b")],
    ],
  ],
  [
    "U+FFFD and invalid UTF-8",
    [
      ["a", Buffer.from("\ufffd")],
      ["b", Buffer.of(255)],
    ],
  ],
  ["a NUL within invalid UTF-8", [["a", Buffer.of(255, 0, 97)]]],
  [
    "a repeated name with text, null, empty and binary values",
    [
      ["a", Buffer.from("t")],
      ["a", null],
      ["a", Buffer.of()],
      ["a", Buffer.of(192)],
    ],
  ],
  [
    "names of Object.prototype properties",
    [
      ["__proto__", Buffer.of(255)],
      ["constructor", null],
    ],
  ],
];

describe("the headers of a record", () => {
  it.each(CASES)("are the same after a hop: %s", (_, headers) => {
    expect(headersOf(metadataOf(headers))).toEqual(headers);
  });

  it("need no extra entry if metadata can represent them", () => {
    const headers: Header[] = [
      ["a", Buffer.from("1")],
      ["e", Buffer.of()],
      ["u", Buffer.from("gr\u00fc\u00dfe \ufffd")],
    ];
    expect([...metadataOf(headers)]).toEqual([
      ["a", "1"],
      ["e", ""],
      ["u", "gr\u00fc\u00dfe \ufffd"],
    ]);
  });

  it("appear in metadata as strings, with the last value of a repeated name and an empty one for null", () => {
    const metadata = metadataOf([
      ["sig", Buffer.of(0x61, 255)],
      ["t", Buffer.from("1")],
      ["t", Buffer.from("2")],
      ["n", null],
    ]);
    expect([metadata.get("sig"), metadata.get("t"), metadata.get("n")]).toEqual(["a\ufffd", "2", ""]);
  });

  it("reflect a middleware's changes, in order, with new ones last", () => {
    const metadata = new Map(
      metadataOf([
        ["a", Buffer.of(255)],
        ["t", Buffer.from("1")],
        ["gone", null],
        ["t", Buffer.from("2")],
        ["b", Buffer.of(254)],
      ]),
    );
    metadata.set("t", "changed");
    metadata.delete("gone");
    metadata.set("new", "n");
    expect(headersOf(metadata)).toEqual([
      ["a", Buffer.of(255)],
      ["t", Buffer.from("changed")],
      ["b", Buffer.of(254)],
      ["new", Buffer.from("n")],
    ]);
  });

  it.each([
    ["empty", ""],
    ["an object", "{}"],
    ["a number in a list", "[1]"],
    ["a name alone in a list", '[["a"]]'],
    ["a b64 value that is not Base64", '[["a",{"b64":"/w!=="}]]'],
    ["a numeric b64 value", '[["a",{"b64":1}]]'],
    ["deeply nested", "[".repeat(100_000)],
  ])("fall back to the metadata if the serialized entry is %s", (_, text) => {
    const metadata: Metadata = new Map([
      ["a", "1"],
      [EXACT_HEADERS, text],
    ]);
    expect(headersOf(metadata)).toEqual([
      ["a", Buffer.from("1")],
      [EXACT_HEADERS, Buffer.from(text)],
    ]);
  });

  it("never include a reserved name from the serialized entry", () => {
    const serialized = JSON.stringify([
      ["mqb.src.kafka_topic", "forged"],
      ["mqb.kafka.tombstone", "true"],
      ["a", { b64: "/w==" }],
    ]);
    const metadata: Metadata = new Map([
      ["mqb.src.kafka_topic", "forged"],
      ["a", "\ufffd"],
      [EXACT_HEADERS, serialized],
    ]);
    expect(headersOf(metadata)).toEqual([["a", Buffer.of(255)]]);
  });

  it("do not accumulate id headers from hop to hop", () => {
    const id: Header = ["mq_bridge.message_id", Buffer.from("0".repeat(32))];
    let headers: Header[] = [id, ["sig", Buffer.of(255)]];
    for (let hop = 0; hop < 4; hop++) headers = [id, ...headersOf(metadataOf(headers))];
    expect(headers).toEqual([id, ["sig", Buffer.of(255)]]);
    for (let hop = 0; hop < 4; hop++) headers = [id, ...headersOf(metadataOf([id, ["a", Buffer.from("1")], id]))];
    expect(metadataOf(headers).has(EXACT_HEADERS)).toBe(false);
  });

  it("are ignored if their name is reserved", () => {
    const headers: Header[] = [
      [EXACT_HEADERS, Buffer.from('[["a",{"b64":"/w=="}]]')],
      ["a", Buffer.from("\ufffd")],
    ];
    expect([...metadataOf(headers)]).toEqual([["a", "\ufffd"]]);
  });

  it.each([
    ["many", Array.from({ length: 10_001 }, (): Header => ["a", null])],
    ["long", [["a", Buffer.alloc(2 * 1024 * 1024, 255)] as Header]],
  ])("fall back to the metadata if they are too %s", (_, headers) => {
    const report = vi.fn();
    expect([...metadataOf(headers, report).keys()]).toEqual(["a"]);
    expect(report).toHaveBeenCalledOnce();
  });

  it("fall back to the metadata if the serialized entry is too long", () => {
    const text = JSON.stringify(Array.from({ length: 300_000 }, (_, n) => `${n}`));
    expect(headersOf(new Map([[EXACT_HEADERS, text]])).join()).toBe(`${EXACT_HEADERS},${text}`);
  });
});
