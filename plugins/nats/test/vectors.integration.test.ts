import { readdirSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { NATS_URL, SPARE_MONITOR_URL, SPARE_URL, serverUrl, withServer } from "./servers.ts";
import { readText, readVector, sortedLines } from "./vector.ts";
import { runVector, type VectorServers } from "./vector-run.ts";

/** Deliberate differences from mq-bridge; see docs/compatibility.md. */
const DIFFERENCES: Readonly<Record<string, (observed: Record<string, unknown>) => void>> = {
  // The consumer must survive a reconnect, which can exceed the server's default of five seconds.
  "433-nats-in-subscriber-mode": ignoreIdleTime,
  // mqb sends a reply's metadata as headers; mq-bridge drops it.
  "435-nats-in-core-reply": ignoreReplyHeaders,
  "537-nats-in-core-static-reply": ignoreReplyHeaders,
  "533-nats-in-jetstream-reply-to": (observed) => ignoreHeaders(observed["replies"]),
};

/** These runs have metadata that NATS cannot carry exactly, which mqb also sends in one additional header. */
const PACKS_METADATA = ["421-nats-out-all-rules", "426-nats-out-core", "543-nats-out-core-odd-headers"];

/** Recorded details of mq-bridge's client library and timing. */
const IGNORED = ["wire_nats", "notes", "seconds_until_second_message"];

const authServer = serverUrl("nats-auth", "nats://127.0.0.1:24242").replace("nats://", "");
const servers: VectorServers = { url: SPARE_URL, monitor: SPARE_MONITOR_URL, authServer };
const names = readdirSync(new URL("./vectors/", import.meta.url)).sort();

await withServer("nats", NATS_URL, () => {
  describe("recorded mq-bridge runs", () => {
    // Some runs restart their server.
    lockServer("nats-spare");

    it.each(names)("%s", async (name) => {
      const vector = readVector(name);
      const { exitCode, observed, files } = await runVector(name, servers);
      expect(exitCode, "the exit code").toBe(vector.observed.exit_code);
      const expected = JSON.parse(readText(name, "expected.json") ?? "{}", withoutDefaultLimits) as Record<
        string,
        unknown
      >;
      for (const member of IGNORED) delete expected[member];
      for (const member of IGNORED) delete (observed as Record<string, unknown>)[member];
      for (const side of [observed as Record<string, unknown>, expected]) {
        DIFFERENCES[name]?.(side);
        for (const [member, value] of Object.entries(side)) side[member] = withoutTiming(member, value, name);
      }
      expect(PACKS_METADATA.includes(name) ? withoutPackedHeader(observed) : observed).toEqual(expected);
      for (const [file, { compare, expected: expectedFile, varies }] of Object.entries(vector.outputs)) {
        if (compare === "absent") expect(files[file]).toBeUndefined();
        else {
          const [found, recorded] = [files[file] ?? "", readText(name, expectedFile!)!].map(sortedLines);
          expect(varies === "order" ? found!.toSorted() : found).toEqual(
            varies === "order" ? recorded!.toSorted() : recorded,
          );
        }
      }
    });
  });
});

/** mq-bridge limits a stream that it creates, and mqb does not. */
function withoutDefaultLimits(key: string, value: unknown): unknown {
  return (key === "max_msgs" && value === 1_000_000) || (key === "max_bytes" && value === 2 ** 30) ? -1 : value;
}

/** Removes values that depend on timing. */
function withoutTiming(member: string, value: unknown, name: string): unknown {
  if (member === "connections") return (value as { subs: unknown }[]).map(({ subs }) => ({ subs }));
  if (!member.startsWith("consumers")) return value;
  return (value as Record<string, never>[]).map(({ num_waiting: _, ...consumer }) => {
    // The number of deliveries varies.
    if (name.startsWith("446"))
      for (const field of ["delivered", "ack_floor"]) delete (consumer[field] as never)["consumer_seq"];
    return consumer;
  });
}

function withoutPackedHeader(observed: unknown): unknown {
  const json = JSON.stringify(observed);
  expect(json).toContain("mqb.packed_metadata");
  return JSON.parse(json, (key, value) =>
    key === "pairs" ? (value as string[][]).filter(([name]) => name !== "mqb.packed_metadata") : value,
  );
}

function ignoreIdleTime(observed: Record<string, unknown>): void {
  for (const [member, value] of Object.entries(observed)) {
    if (!member.startsWith("consumers")) continue;
    for (const { config } of value as { config: { inactive_threshold?: unknown } }[]) delete config.inactive_threshold;
  }
}

function ignoreReplyHeaders(observed: Record<string, unknown>): void {
  for (const reply of Object.values(observed)) delete (reply as { headers?: unknown }).headers;
}

function ignoreHeaders(messages: unknown): void {
  for (const message of messages as { headers?: unknown }[]) delete message.headers;
}
