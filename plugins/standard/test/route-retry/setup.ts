import { createBridge, createRegistry } from "@mqb/core";
import { type InputCapabilities, Message, type OutputCapabilities } from "@mqb/core/plugin";
import { CollectingPublisher, FakeClock, fakePlugin, recordingLogger, ScriptedConsumer } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import standard from "../../src/index.ts";

export const DEAD_LETTER = { dead_letter: { dead: {} } };
export const SECOND = 1000;
export const MINUTE = 60 * SECOND;

export interface Capabilities {
  readonly input?: Partial<InputCapabilities>;
  readonly output?: Partial<OutputCapabilities>;
}

/** A bridge on a fake clock, with the endpoints `source`, `sink` and `dead`. */
export function setUp({ input, output }: Capabilities = {}) {
  const [source, sink, dead] = [new ScriptedConsumer(), new CollectingPublisher(), new CollectingPublisher()];
  const fakes = fakePlugin({
    source: { consumer: source, input: { replies: false, ...input } },
    sink: { publisher: sink, output: { replies: false, ...output } },
    dead: { publisher: dead },
  });
  const clock = new FakeClock();
  const bridge = createBridge({ registry: createRegistry([standard, fakes]), clock, log: recordingLogger() });
  return { source, sink, dead, clock, bridge };
}

/** Returns the name of a message, which is its key and its version, such as `a1`. */
export function nameOf(message: Message): string {
  const { id, version } = message.json() as { id: string; version: string };
  return `${id}${version}`;
}

/**
 * Starts a route in which one step fails.
 * @param errorOf Gets the name of a message and the number of its attempt in that step, from 1.
 */
export async function start(
  step: "handler" | "target",
  errorOf: (name: string, attempt: number) => Error | undefined,
  options: object,
  capabilities: Capabilities = {},
) {
  const { source, sink, dead, clock, bridge } = setUp(capabilities);
  const attempts: { readonly name: string; readonly at: number }[] = [];
  const timesOf = (name: string) => attempts.filter((attempt) => attempt.name === name).map(({ at }) => at);

  function attempt(message: Message): Error | undefined {
    const name = nameOf(message);
    attempts.push({ name, at: clock.monotonic() });
    return errorOf(name, timesOf(name).length);
  }

  function handler(message: Message): Message {
    const error = attempt(message);
    if (error) throw error;
    return message;
  }

  if (step === "target") sink.failWhen(attempt);
  const config = { input: { source: {} }, output: { sink: {} }, ...(step === "handler" && { handler }), ...options };
  const route = bridge.route<unknown>("r", config);
  await route.start();
  onTestFinished(async () => void (await clock.runUntil(route.stop())));

  return {
    route,
    clock,
    source,
    timesOf,
    written: () => sink.messages.map(nameOf),
    letters: () => dead.messages.map(nameOf),
    /** Delivers one batch. */
    push: (...names: string[]) =>
      source.push(names.map(([id, version]) => new Message(JSON.stringify({ id, version })))),
    /** Moves the clock to this time. Short of the next timer, it first lets the route finish what needs none. */
    async runTo(ms: number): Promise<void> {
      for (;;) {
        for (let turn = 0; turn < 10; turn++) await clock.advance(0);
        if (clock.monotonic() >= ms) return;
        await clock.advance(Math.min(ms - clock.monotonic(), clock.nextIn ?? Number.POSITIVE_INFINITY));
      }
    },
  };
}
