import { cp, readdir, readFile } from "node:fs/promises";
import { createBridge, createRegistry } from "@mqb/core";
import type { Plugin } from "@mqb/core/plugin";
import { TempDir, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import standard from "../src/index.ts";

/** Recorded runs of mq-bridge: configuration, input and output. */
const vectors = new URL("./vectors/", import.meta.url);

/** Deliberate differences. The `ours.*` files contain mqb's output. */
const DIFFERENT: Readonly<Record<string, string>> = {
  "131-weak-join-count": "a binary payload is rejected; mq-bridge replaces its bytes by U+FFFD",
  "133-weak-join-branch-fire": "an incomplete group fires, as documented; mq-bridge loses it at the end of a drain",
  "134-weak-join-branch": "numbers of joined payloads keep their digits",
  "231-err-fault-injection-disabled": "the route starts without the faults, as documented; mq-bridge rejects it",
};

const REJECTIONS: Readonly<Record<string, readonly string[]>> = { "131-weak-join-count": ["MQB_STANDARD_JOIN_BINARY"] };

// The file endpoint depends on this package, so this package cannot name it.
const { default: file } = (await import(new URL("../../../plugins/file/src/index.ts", import.meta.url).href)) as {
  default: Plugin;
};
const registry = createRegistry([standard, file]);
const names = (await readdir(vectors)).sort();

describe("recorded runs of mq-bridge", () => {
  it("every listed difference names an existing vector", () => {
    expect(Object.keys(DIFFERENT).filter((name) => !names.includes(name))).toEqual([]);
  });

  it.each(names)("%s", async (name) => {
    await using dir = await TempDir.create();
    const source = new URL(`${name}/`, vectors);
    await cp(source, dir.path, { recursive: true });
    const { routes } = parse(await dir.read("config.yaml")) as { routes: Record<string, unknown> };
    const route = createBridge({ registry, baseDir: dir.path }).route("r", routes["r"]);
    await route.start();
    const { outcome, drops } = await within(route.done, "the route ends");
    const rejections = drops.filter((drop) => !drop.tolerated).map(({ code }) => code);
    expect([outcome, rejections]).toEqual(["completed", REJECTIONS[name] ?? []]);

    const files = await readdir(source);
    const isDifferent = DIFFERENT[name] !== undefined;
    const expected = files.filter((one) => one.startsWith(isDifferent ? "ours." : "expected."));
    expect(expected.length).toBeGreaterThan(0);
    for (const one of expected) {
      const output = one.slice(one.indexOf(".") + 1);
      const [got, want] = await Promise.all([dir.read(output), readFile(new URL(one, source), "utf8")]);
      expect(comparable(got), output).toEqual(comparable(want));
      const recorded = `expected.${output}`;
      if (!isDifferent || !files.includes(recorded)) continue;
      // A listed difference must still exist.
      expect(comparable(got), output).not.toEqual(comparable(await readFile(new URL(recorded, source), "utf8")));
    }
  });
});

/** Lines with generated ids, timestamps and route names masked. */
function comparable(text: string): unknown[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => {
      if (!line.startsWith('{"message_id":')) return line;
      const {
        message_id: id,
        payload,
        metadata = {},
      } = JSON.parse(line.replace(/,"mqb\.dlq\.\w+":"(?:[^"\\]|\\.)*"/g, "")) as Envelope;
      const { "mq_bridge.dlq.timestamp_ms": _time, "mq_bridge.dlq.route": _route, ...rest } = metadata;
      return { id: /^.{14}7|UUID7/.test(id) ? "fresh" : id, payload, metadata: rest };
    });
}

interface Envelope {
  readonly message_id: string;
  readonly payload: unknown;
  readonly metadata?: Readonly<Record<string, string>>;
}
