import type { CopyRequest } from "@mqb/sdk/commands";
import { describe, expect, it } from "vitest";
import { copy } from "../src/copy.ts";

const NONE = ["compression.type", "none"];

describe.each(["target", "deadLetter"] as const)("the producer options of a %s in the short form", (role) => {
  it.each([
    [undefined, [NONE]],
    [[["acks", "1"]], [["acks", "1"], NONE]],
    [[["compression.type", "lz4"]], [["compression.type", "lz4"]]],
    [[["compression.codec", "gzip"]], [["compression.codec", "gzip"]]],
    ["invalid", "invalid"],
  ])("turn compression off unless it is set: %j", (written, expected) => {
    const { config } = copy[role]!({ topic: "t", producer_options: written }, { peer: {} } as CopyRequest);
    expect(config["producer_options"]).toEqual(expected);
  });
});
