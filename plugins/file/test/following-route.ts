import * as fs from "node:fs";
import { dirname } from "node:path";
import { type Consumer, isEndOfInput, type OpenContext, type StateStore } from "@mqb/core/plugin";
import { disposeSession, type FakeContext, fakeContext, TempDir } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { type FileOptions, fileConfig } from "../src/config.ts";
import { file } from "../src/index.ts";
import { SCANNER } from "../src/source/open.ts";
import { texts } from "./support.ts";

/** Enough turns at the table's lock for a follower to read what a test has written. */
const LOCK_TURNS = 40;

type OpenStore = (url: string, context: FakeContext) => Promise<StateStore>;

/** A source with a stored position and a target that accepts everything. Its time passes only in `wait`. */
export class FollowingRoute {
  readonly dir: TempDir;
  /** The payloads that were acknowledged, in order. */
  readonly delivered: string[] = [];
  /** The messages of the losses that the source has reported. */
  readonly losses: string[] = [];
  private readonly options: FileOptions;
  /** Has the store, the log and the clock of all runs. */
  readonly shared: FakeContext;
  private context: OpenContext | undefined;
  private closing: ReturnType<OpenContext["closing"]>;
  private connection: { readonly consumer: Consumer; readonly stop: AbortController; ended: Promise<void> } | undefined;
  private failure: unknown;
  private committing: Promise<void> | undefined;

  /** Call it in a test, at whose end the route stops and its folder is removed. */
  static async create(options: FileOptions, openStore?: OpenStore): Promise<FollowingRoute> {
    const route = new FollowingRoute(await TempDir.create(), options, openStore);
    onTestFinished(async () => {
      await route.stop();
      await route.dir.remove();
    });
    return route;
  }

  private constructor(dir: TempDir, options: FileOptions, openStore: OpenStore | undefined) {
    this.dir = dir;
    this.options = { group_id: "g", checkpoint_store: "memory:positions", ...options };
    this.shared = fakeContext({
      baseDir: dir.path,
      ...(openStore && { openStore: (url) => openStore(url, this.shared) }),
    });
  }

  get warnings(): readonly string[] {
    return this.shared.log.at("warn");
  }

  /** Returns the absolute path, after creating its folder. */
  path(name: string): string {
    const path = this.dir.file(name);
    fs.mkdirSync(dirname(path), { recursive: true });
    return path;
  }

  append(name: string, contents: string | Buffer): void {
    fs.appendFileSync(this.path(name), contents);
  }

  rename(from: string, to: string): void {
    fs.renameSync(this.path(from), this.path(to));
  }

  /** Starts a run, or reconnects after `disconnect`, and reads what there is. */
  async start(drain?: OpenContext["drain"]): Promise<void> {
    const { baseDir, openStore, log, clock } = this.shared;
    const reportDropped = (_id: string, error: unknown): void => void this.losses.push((error as Error).message);
    this.context ??= fakeContext({ baseDir, openStore, log, clock, drain, reportDropped, closing: () => this.closing });
    this.closing = undefined;

    const consumer = await file.input!.open(fileConfig.parse(this.options), this.context);
    const stop = new AbortController();
    this.connection = { consumer, stop, ended: this.pump(consumer, stop.signal) };
    await this.wait(0);
  }

  /** Closes the source as a route does when its target is down. */
  async disconnect(): Promise<void> {
    this.closing = { reason: "reconnect", stopRequest: undefined, stoppedReading: true };
    await this.closeConsumer();
  }

  async stop(): Promise<void> {
    await this.closeConsumer();
    if (this.context) await disposeSession(this.context.session);
    this.context = undefined;
  }

  /** Runs a drain to its end, and returns how many seconds that took. */
  async drain(): Promise<number> {
    await this.start({});
    let seconds = 0;
    for (; this.connection && !this.connection.stop.signal.aborted; seconds++) await this.wait(1);
    await this.stop();
    return seconds;
  }

  /** Lets time pass. The source finishes its work after each second. */
  async wait(seconds: number): Promise<void> {
    for (let second = 0; second <= seconds; second++) {
      if (second > 0) await this.shared.clock.advance(1000);
      await this.settle();
    }
  }

  /** Like `wait`, but faster, for a time in which nothing is to be read. */
  async skip(seconds: number): Promise<void> {
    await this.shared.clock.advance(seconds * 1000);
    await this.wait(2);
  }

  /** Like `wait(0)`, but also waits for the last acknowledgment, which takes longer with a store on disk. */
  async idle(): Promise<void> {
    await this.committing?.catch(() => {});
    await this.settle();
  }

  private async settle(): Promise<void> {
    const scanner = this.context?.session.get(SCANNER);
    for (let quietTurns = 0; quietTurns < LOCK_TURNS; quietTurns++) {
      const { length } = this.delivered;
      await scanner?.lock(() => new Promise(setImmediate));
      if (this.delivered.length > length) quietTurns = 0;
    }

    const { failure } = this;
    this.failure = undefined;
    if (failure) throw failure;
  }

  private async pump(consumer: Consumer, signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        const delivery = await consumer.receive(1000, signal);
        this.delivered.push(...texts(delivery.batch));
        this.committing = delivery.commit();
        await this.committing;
      }
    } catch (error) {
      if (!isEndOfInput(error)) this.failure = error;
      this.connection?.stop.abort();
    }
  }

  private async closeConsumer(): Promise<void> {
    const { connection } = this;
    this.connection = undefined;
    connection?.stop.abort();
    await connection?.ended;
    await connection?.consumer.close();
  }
}
