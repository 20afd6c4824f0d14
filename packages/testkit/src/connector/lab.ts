import { AssertionError, equal, ok } from "node:assert/strict";
import { tmpdir } from "node:os";
import {
  batchOf,
  type Clock,
  type Consumer,
  describeError,
  type Message,
  type Outcome,
  type Publisher,
  Session,
  type Side,
  systemClock,
} from "@mqb/core/plugin";
import { checkConfig } from "../fakes/check-config.ts";
import { disposeSession, type FakeContext, fakeContext } from "../fakes/context.ts";
import { type RecordingLogger, recordingLogger } from "../fakes/logger.ts";
import { messages } from "../fakes/messages.ts";
import { FakeScope } from "../fakes/scope.ts";
import type { Scenario } from "../suite.ts";
import { DEFAULT_DEADLINE_MS, within } from "../wait.ts";
import { type OpenOptions, Reader, type ReaderOptions } from "./reader.ts";
import { RouteLab } from "./route-lab.ts";
import { secretsOf } from "./secrets.ts";
import type { ConnectorSubject, ConnectorUnderTest, TestTarget } from "./types.ts";

const SEED_BATCH = 500;
const FIRST_MARKER = 900_000;

export type ConnectorScenario = Scenario<ConnectorSubject, ConnectorLab>;

/** The setup of one connector test. Everything opened through it is closed after the test. */
export class ConnectorLab implements AsyncDisposable {
  readonly tested: ConnectorUnderTest;
  readonly subject: ConnectorSubject;
  readonly target: TestTarget;
  readonly scope: FakeScope = new FakeScope();
  readonly log: RecordingLogger = recordingLogger();
  readonly waitTimeoutMs: number;
  readonly routes: RouteLab;
  private readonly opened: { close(): Promise<void> }[] = [];
  private readonly sessions: Record<Side, Session> = { input: new Session(), output: new Session() };
  private readonly extraSessions: Session[] = [];
  private nextMarker = FIRST_MARKER;

  private constructor(tested: ConnectorUnderTest, subject: ConnectorSubject, target: TestTarget) {
    this.tested = tested;
    this.subject = subject;
    this.target = target;
    this.waitTimeoutMs = tested.fixture.waitTimeoutMs ?? DEFAULT_DEADLINE_MS;
    this.routes = new RouteLab(tested, target, this.scope, this.log, this.sessions);
  }

  static async open(tested: ConnectorUnderTest, subject: ConnectorSubject): Promise<ConnectorLab> {
    return new ConnectorLab(tested, subject, await tested.fixture.fresh());
  }

  /** The same setup with another target. */
  withTarget(target: TestTarget): ConnectorLab {
    return new ConnectorLab(this.tested, this.subject, target);
  }

  message(n: number): Message {
    return this.tested.fixture.message?.(n) ?? messages(1, { from: n, metadata: true })[0]!;
  }

  messages(count: number, from = 0): Message[] {
    return Array.from({ length: count }, (_, i) => this.message(from + i));
  }

  /** The number of a message created by `message`. */
  numberOf(message: Message): number {
    const { identify } = this.tested.fixture;
    return identify ? identify(message) : Number(/^message (\d+)/.exec(message.text())?.[1] ?? Number.NaN);
  }

  /** The numbers of the expected messages that were not received. */
  missing(expected: readonly Message[], received: readonly Message[]): number[] {
    const found = new Set(received.map((message) => this.numberOf(message)));
    return expected.map((message) => this.numberOf(message)).filter((n) => !found.has(n));
  }

  async consumer(options: OpenOptions = {}): Promise<Consumer> {
    const { definition } = this.subject;
    const config = checkConfig(definition.schema, options.config ?? this.target.input, "input");
    const opening = async () => definition.input!.open(config, this.context("input", options));
    const consumer = await this.withTimeout(opening(), "opening the source");
    this.opened.push(consumer);
    return consumer;
  }

  async publisher(options: OpenOptions = {}): Promise<Publisher> {
    const { definition } = this.subject;
    const config = checkConfig(definition.schema, options.config ?? this.target.output, "output");
    const opening = async () => definition.output!.open(config, this.context("output", options));
    const publisher = await this.withTimeout(opening(), "opening the sink");
    this.opened.push(publisher);
    return publisher;
  }

  /** Creates a reader that opens the source on first use. */
  reader(options: ReaderOptions = {}): Reader {
    return new Reader(this, options);
  }

  /** Writes messages for the source to read and waits until they are stored. */
  async seed(sent: readonly Message[]): Promise<void> {
    if (this.target.seed) return this.withTimeout(this.target.seed(sent, this.context("output")), "seeding");
    if (!this.subject.output) {
      throw new TypeError(
        `the test of "${this.tested.endpoint}" has no output to send through: give the target a \`seed\``,
      );
    }
    const publisher = await this.publisher();
    for (let offset = 0; offset < sent.length; offset += SEED_BATCH) {
      const part = sent.slice(offset, offset + SEED_BATCH);
      const outcomes = await this.send(publisher, part);
      outcomes.forEach((outcome, i) => {
        if (outcome.type === "accepted" || outcome.type === "replied") return;
        const reason = outcome.type === "failed" ? describeError(outcome.error) : "it was filtered out";
        throw new AssertionError({ message: `the sink did not accept message ${this.numberOf(part[i]!)}: ${reason}` });
      });
    }
    await publisher.flush?.();
    await this.withTimeout(publisher.close(), "closing the sink");
  }

  /**
   * Provides messages for a reader. An ephemeral source is opened first, and `sent` then resolves after the commits.
   */
  async begin(sent: readonly Message[], options: ReaderOptions = {}): Promise<{ reader: Reader; sent: Promise<void> }> {
    const reader = this.reader(options);
    if (!this.tested.fixture.ephemeral) {
      await this.seed(sent);
      return { reader, sent: Promise.resolve() };
    }
    await reader.open();
    const sending = this.seed(sent);
    sending.catch(() => {});
    return { reader, sent: sending };
  }

  /** Sends through a publisher and returns one explicit outcome per message. */
  async send(publisher: Publisher, sent: readonly Message[], signal?: AbortSignal): Promise<readonly Outcome[]> {
    const sending = publisher.send(batchOf(sent), signal ?? new AbortController().signal);
    const outcomes = await this.withTimeout(sending, `sending ${sent.length} messages`);
    if (outcomes) equal(outcomes.length, sent.length, "there must be one outcome per message");
    return outcomes ?? sent.map(() => ({ type: "accepted" as const }));
  }

  /** The numbers of the messages left in the source, found by reading up to a new marker message. */
  async remaining(options: ReaderOptions = {}): Promise<number[]> {
    const marker = this.nextMarker++;
    await this.seed([this.message(marker)]);
    const reader = this.reader({ ...options, reopens: true });
    const numbers: number[] = [];
    await reader.readUntil((message) => {
      const n = this.numberOf(message);
      if (n !== marker && n < FIRST_MARKER) numbers.push(n);
      return n === marker;
    });
    await reader.close();
    return numbers;
  }

  /** Reads at least `count` of the messages that the sink wrote. */
  async readWritten(count: number): Promise<readonly Message[]> {
    if (this.target.read)
      return this.withTimeout(this.target.read(this.context("input")), "reading the written messages");
    if (!this.subject.input) {
      throw new TypeError(
        `the test of "${this.tested.endpoint}" has no input to read through: give the target a \`read\``,
      );
    }
    const reader = this.reader();
    const messages: Message[] = [];
    const numbers = new Set<number>();
    // Commits each delivery, because a prefetch window may be smaller than `count`.
    while (numbers.size < count) {
      const received = await reader.take(1);
      await reader.commit(received);
      messages.push(...received.messages);
      for (const n of received.numbers) numbers.add(n);
    }
    await reader.close();
    return messages;
  }

  /** The sorted numbers of all messages that the sink wrote, including duplicates. */
  async stored(atLeast: number): Promise<number[]> {
    const messages = this.target.read && (await this.readWritten(atLeast));
    const numbers = messages?.map((message) => this.numberOf(message)) ?? (await this.remaining());
    return numbers.sort((a, b) => a - b);
  }

  /** Waits for a promise, up to the fixture's timeout. */
  withTimeout<T>(promise: PromiseLike<T>, what: string): Promise<T> {
    return within(promise, what, this.waitTimeoutMs);
  }

  context(side: Side, options: OpenOptions = {}): FakeContext<Clock> {
    const { plugin, plugins = [] } = this.tested;
    const session = options.newSession ? new Session() : this.sessions[side];
    if (options.newSession) this.extraSessions.push(session);
    return fakeContext<Clock>({
      side,
      path: side,
      log: this.log,
      clock: systemClock,
      scope: this.scope,
      plugins: [plugin, ...plugins],
      baseDir: tmpdir(),
      drain: options.draining ? {} : undefined,
      positions: options.positions ?? false,
      session,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.routes.stop();
    for (const endpoint of this.opened) await this.withTimeout(endpoint.close(), "closing after the test");
    for (const session of [...Object.values(this.sessions), ...this.extraSessions])
      await this.withTimeout(disposeSession(session), "disposing");
    await this.target.cleanup?.();
    const secrets = (["input", "output"] as const).flatMap((side) =>
      this.target[side] === undefined ? [] : secretsOf(this.subject.definition.schema, this.target[side]),
    );
    const text = this.log.text();
    for (const secret of secrets) ok(!text.includes(secret), `the log contains a secret: ${secret}`);
  }
}
