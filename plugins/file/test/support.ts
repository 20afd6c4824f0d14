import { closeSync, openSync, writeSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import type { Consumer, Delivery, Message, MessageBatch, OpenContext, Outcome, Publisher } from "@mqb/core/plugin";
import { batchOf } from "@mqb/core/plugin";
import { CHUNK_HEADROOM, releaseKernelBuffer, takeKernelBuffer } from "@mqb/formats";
import {
  disposeSession,
  emptyAtEnd,
  type FakeClock,
  type FakeContext,
  type FakeContextOverrides,
  fakeContext,
  type RecordingLogger,
  TempDir,
} from "@mqb/testkit";
import { type FileOptions, fileConfig } from "../src/config.ts";
import { file } from "../src/index.ts";

const NEVER = new AbortController().signal;

/** A temporary directory with helpers that open sources and sinks. Disposing it closes and removes everything. */
export class Workspace implements AsyncDisposable {
  readonly dir: TempDir;
  private readonly opened: { close(): Promise<void> }[] = [];
  private readonly sessions = new Set<OpenContext["session"]>();

  private constructor(dir: TempDir) {
    this.dir = dir;
  }

  static async create(): Promise<Workspace> {
    return new Workspace(await TempDir.create());
  }

  context(overrides: FakeContextOverrides<FakeClock, RecordingLogger> = {}): FakeContext {
    return fakeContext({ baseDir: this.dir.path, ...overrides });
  }

  async source(config: FileOptions, context: OpenContext = this.context({ drain: {} })): Promise<Source> {
    this.sessions.add(context.session);
    const consumer = await file.input!.open(fileConfig.parse(config), context);
    this.opened.push(consumer);
    return new Source(consumer, context);
  }

  async sink(
    config: FileOptions,
    context: OpenContext = this.context({ side: "output", path: "output" }),
  ): Promise<Sink> {
    const publisher = await file.output!.open(fileConfig.parse(config), context);
    this.opened.push(publisher);
    return new Sink(publisher);
  }

  append(name: string, content: string | Uint8Array): Promise<void> {
    return appendFile(this.dir.file(name), content);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const endpoint of this.opened) await endpoint.close();
    for (const session of this.sessions) await disposeSession(session);
    await this.dir.remove();
  }
}

export class Source {
  readonly consumer: Consumer;
  private readonly context: OpenContext;

  constructor(consumer: Consumer, context: OpenContext) {
    this.consumer = consumer;
    this.context = context;
  }

  /** Returns the next delivery, advancing a fake clock while the source waits. */
  receive(max = 100, signal: AbortSignal = NEVER): Promise<Delivery> {
    const receiving = this.consumer.receive(max, signal);
    const clock = this.context.clock as Partial<FakeClock>;
    // No limit: fake time passes quickly while the test waits for a slow write.
    const delivery = clock.runUntil ? clock.runUntil(receiving, Number.POSITIVE_INFINITY) : receiving;
    return this.context.drain ? delivery.catch(emptyAtEnd) : delivery;
  }

  /** Payloads of the next delivery, which is acked. */
  async take(max = 100): Promise<string[]> {
    const delivery = await this.receive(max);
    await delivery.commit();
    return texts(delivery.batch);
  }

  /** Payloads of everything up to the first empty delivery, all acked. */
  async drain(max = 100): Promise<string[]> {
    const all: string[] = [];
    for (;;) {
      const records = await this.take(max);
      if (records.length === 0) return all;
      all.push(...records);
    }
  }

  close(): Promise<void> {
    return this.consumer.close();
  }
}

export class Sink {
  readonly publisher: Publisher;

  constructor(publisher: Publisher) {
    this.publisher = publisher;
  }

  send(...messages: readonly Message[]): Promise<readonly Outcome[] | undefined> {
    return this.publisher.send(batchOf(messages), NEVER);
  }

  close(): Promise<void> {
    return this.publisher.close();
  }
}

export function texts(batch: MessageBatch): string[] {
  return Array.from(batch, (message) => message.text());
}

/** The number of available kernel buffers. */
export function freeKernelBuffers(): number {
  const buffers: Buffer[] = [];
  const take = (): Buffer | undefined => takeKernelBuffer(1024 * 1024 + CHUNK_HEADROOM);
  for (let bytes = take(); bytes; bytes = take()) buffers.push(bytes);
  for (const bytes of buffers) releaseKernelBuffer(bytes);
  return buffers.length;
}

/** The lines from `from` up to but excluding `to`. */
export function lines(from: number, to: number): string {
  return Array.from({ length: to - from }, (_, n) => `line ${from + n}\n`).join("");
}

/** A writer that keeps the file open. */
export class OpenAppender implements Disposable {
  private readonly fd: number;

  constructor(path: string) {
    this.fd = openSync(path, "a");
  }

  append(text: string): void {
    writeSync(this.fd, text);
  }

  [Symbol.dispose](): void {
    closeSync(this.fd);
  }
}
