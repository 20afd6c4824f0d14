import {
  type Consumer,
  type Delivery,
  type EndpointDefinition,
  type Message,
  type Plugin,
  Session,
  systemClock,
} from "@mqb/core/plugin";
import { emptyAtEnd, type FakeContext, fakeContext, type RecordingLogger, recordingLogger, within } from "@mqb/testkit";

export interface CaptureOptions {
  readonly session?: Session;
  readonly draining?: boolean;
  readonly positions?: boolean;
}

/** Test helpers around an open CDC source. */
export class Capture {
  readonly log: RecordingLogger;
  readonly consumer: Consumer;
  readonly session: Session;
  /** The errors that the source has passed to `reportDropped`. */
  readonly dropped: readonly unknown[];

  private constructor(consumer: Consumer, log: RecordingLogger, session: Session, dropped: readonly unknown[]) {
    this.dropped = dropped;
    this.consumer = consumer;
    this.log = log;
    this.session = session;
  }

  /** @param config The parsed options of `definition`. */
  static async open(
    definition: EndpointDefinition,
    config: unknown,
    plugins: readonly Plugin[],
    options: CaptureOptions,
  ): Promise<Capture> {
    const log = recordingLogger();
    const session = options.session ?? new Session();
    const context: FakeContext<typeof systemClock> = fakeContext({
      log,
      clock: systemClock,
      plugins,
      session,
      drain: options.draining ? {} : undefined,
      positions: options.positions ?? false,
    });
    const dropped: unknown[] = [];
    context.reportDropped = (_id, error) => void dropped.push(error);
    return new Capture(await definition.input!.open(config, context), log, session, dropped);
  }

  receive(max = 1000, ms = 60_000): Promise<Delivery> {
    return within(this.consumer.receive(max, new AbortController().signal).catch(emptyAtEnd), "a batch", ms);
  }

  /** Receives and acks at least this many messages. */
  async take(count: number, max = 1000): Promise<Message[]> {
    const messages: Message[] = [];
    while (messages.length < count) {
      const delivery = await this.receive(max);
      messages.push(...delivery.batch);
      await delivery.commit();
    }
    return messages;
  }

  /** Receives all messages of a drain. */
  async drain(max = 1000): Promise<Message[]> {
    const messages: Message[] = [];
    for (;;) {
      const delivery = await this.receive(max);
      if (delivery.batch.length === 0) return messages;
      messages.push(...delivery.batch);
      await delivery.commit();
    }
  }

  details(): Readonly<Record<string, unknown>> {
    return this.consumer.status!().details!;
  }

  close(): Promise<void> {
    return within(this.consumer.close(), "the close");
  }
}
