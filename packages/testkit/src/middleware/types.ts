import type { Consumer, Message, MiddlewareDefinition, Plugin, Publisher, Side } from "@mqb/core/plugin";
import type { FakeClock } from "../fakes/clock.ts";
import type { CollectingPublisher } from "../fakes/collecting-publisher.ts";
import type { FakeContext, FakeContextOverrides } from "../fakes/context.ts";
import type { RecordingLogger } from "../fakes/logger.ts";
import type { ScriptedConsumer } from "../fakes/scripted-consumer.ts";
import type { Scenario } from "../suite.ts";

/** The argument of `testMiddleware`. */
export interface MiddlewareUnderTest {
  readonly plugin: Plugin;
  /** The middleware's key in the plugin. */
  readonly middleware: string;
  /** A configuration that lets the messages of `message` pass, or a function that returns one per side. Default: `{}`. */
  readonly config?: unknown | ((side: Side) => unknown);
  /** Creates message number `n`, which must pass and have a unique id and payload. Default: payload `message <n>`. */
  readonly message?: (n: number, side: Side) => Message;
  /** Creates a message that the middleware removes from its batch. Enables the filtering scenarios. */
  readonly filteredMessage?: (n: number, side: Side) => Message;
  /** The middleware modifies messages, so their contents are not compared. Default: false. */
  readonly transforms?: boolean;
  /** The middleware reads messages individually, so it may materialize `Message` objects. Default: false. */
  readonly inspectsMessages?: boolean;
  /** The middleware merges or splits batches, so batch boundaries are not compared. Default: false. */
  readonly rebatches?: boolean;
  /** The middleware declares `losesPositions` in its effects. Default: false. */
  readonly losesPositions?: boolean;
  /** Overrides for the middleware's context, such as plugins for nested endpoints and stores. */
  readonly context?: () => FakeContextOverrides<FakeClock, RecordingLogger>;
  /** Real-time timeout for a call that is not waiting on the fake clock, in milliseconds. Default: 60,000. */
  readonly waitTimeoutMs?: number;
  /** Timeout for one test in milliseconds. Default: 300,000. */
  readonly timeoutMs?: number;
}

export interface MiddlewareSubject {
  readonly definition: MiddlewareDefinition;
  readonly tested: MiddlewareUnderTest;
}

/** The setup of one test. Everything it opens is closed afterwards. */
export interface MiddlewareLab extends AsyncDisposable {
  readonly subject: MiddlewareSubject;
  readonly context: FakeContext;
  message(n: number): Message;
  messages(count: number, from?: number): Message[];
  /** Waits for a promise while advancing the fake clock. */
  settled<T>(promise: PromiseLike<T>): Promise<T>;
}

export interface InputLab extends MiddlewareLab {
  /** The wrapped source. Its messages are counted as received. */
  readonly source: ScriptedConsumer;
  readonly consumer: Consumer;
}

export interface OutputLab extends MiddlewareLab {
  /** The wrapped sink. */
  readonly sink: CollectingPublisher;
  readonly publisher: Publisher;
}

export type InputScenario = Scenario<MiddlewareSubject, InputLab>;
export type OutputScenario = Scenario<MiddlewareSubject, OutputLab>;
