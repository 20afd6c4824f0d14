import { setMaxListeners } from "node:events";
import type { Consumer } from "@mqb/core/plugin";
import type { FakeClock, RecordingLogger } from "@mqb/testkit";
import { type FakeContext, type FakeContextOverrides, FakeScope, fakeContext, ScriptedConsumer } from "@mqb/testkit";
import type { DeduplicationConfig } from "../src/config.ts";
import { deduplicationSchema } from "../src/config.ts";
import plugin from "../src/index.ts";

/** A signal that never aborts, shared by many tests. */
export const NEVER: AbortSignal = new AbortController().signal;
setMaxListeners(0, NEVER);

export const MEMORY: DeduplicationConfig = { store: "memory://", ttl_seconds: 60, key: "${message:payload}" };

/** A source wrapped in the middleware. Sources with one scope share state like the routes of one bridge. */
export interface Opened {
  readonly source: ScriptedConsumer;
  readonly consumer: Consumer;
  readonly context: FakeContext;
}

export async function open(
  config: Partial<DeduplicationConfig> = {},
  overrides: FakeContextOverrides<FakeClock, RecordingLogger> = {},
): Promise<Opened> {
  const context = fakeContext({ scope: new FakeScope(), ...overrides });
  const source = new ScriptedConsumer();
  const settings = deduplicationSchema.parse({ ...MEMORY, ...config });
  const consumer = await plugin.middlewares!["deduplication"]!.input!(source, settings, context);
  return { source, consumer, context };
}

/** The dispositions that the source received for delivery number `at`. */
export async function committedTypes(source: ScriptedConsumer, at: number): Promise<string[]> {
  return (await source.deliveries[at]!.committed).map(({ type }) => type);
}
