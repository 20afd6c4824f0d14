import { resolveInputCapabilities } from "@mqb/core/plugin";
import { batchOf, classifyError, Message, type SourcePosition } from "@mqb/sdk";
import { fakeContext, type FakeContextOverrides } from "@mqb/testkit";
import type { Bucket } from "../src/bucket.ts";
import type { WriteOptions } from "../src/write/options.ts";
import { openWriter } from "../src/write/writer.ts";

export const DURABLE_INPUT = resolveInputCapabilities({ redelivery: "durable", tracksPositions: true });

/** Opens a rolling writer as a route does that defers its acks. */
export async function openLake(
  bucket: Bucket,
  options: Partial<WriteOptions> & { readonly prefix?: string } = {},
  overrides: FakeContextOverrides = {},
) {
  const promises = new Set<Promise<void>>();
  const listeners = new Set<() => void>();
  const demand = (): void => {
    for (const listener of listeners) listener();
  };
  const context = fakeContext({
    side: "output",
    routeInput: DURABLE_INPUT,
    ...overrides,
    acks: {
      positionLink: { isIntact: true, isRequired: false, leader: undefined, sinks: new Set() },
      deferredAcks: {
        until: (durable) => void promises.add(durable),
        onDemand(listener) {
          listeners.add(listener);
          return () => listeners.delete(listener);
        },
        demand,
      },
      ...overrides.acks,
    },
  });
  const writer = await openWriter(
    {
      bucket,
      prefix: options.prefix ?? "lake",
      isLocal: false,
      target: "the lake",
      mode: options.name_by === "source_position" ? "source_position" : "rolling",
      options: { format: "raw", extension: "jsonl", name_by: "auto", compression: "none", ...options },
      classify: (error) => classifyError(error, "the lake"),
    },
    context,
  );
  /** Resolves when the route would ack all that was sent. */
  const durable = async (): Promise<void> => void (await Promise.all(promises));
  return {
    context,
    writer,
    durable,
    /** Returns the type of each outcome. */
    async send(rows: readonly (object | Message)[], positions?: readonly (SourcePosition | undefined)[]) {
      const batch = batchOf(rows.map((row) => (row instanceof Message ? row : new Message(JSON.stringify(row)))));
      if (positions) batch.positions = (index) => positions[index];
      const outcomes = await writer.send(batch, new AbortController().signal);
      return rows.map((_, index) => outcomes?.[index]?.type ?? "accepted");
    },
    complete(): Promise<void> {
      demand();
      return durable();
    },
  };
}
