import {
  AbortScope,
  type Consumer,
  type Delivery,
  type Disposition,
  describeError,
  EMPTY_DELIVERY,
  type EndpointStatus,
  isEndOfInput,
  Mutex,
  Notifier,
  once,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { checkRecopy } from "@mqb/sdk/unstable";
import { compareTables, sourceTableName } from "@mqb/sql/unstable";
import { type CaptureConfig, DEFAULT_REFRESH_INTERVAL_MS } from "./config.ts";
import { cdcErrors } from "./errors.ts";
import type { ChangeFilter } from "./log-consumer.ts";
import { type MirrorContext, MirrorCopy } from "./mirror-copy.ts";
import type { MirrorState, MirrorTable } from "./mirror-state.ts";
import { mirrorTargets, skipsReplays } from "./sink/attach.ts";
import type { SnapshotConsumer, SnapshotReader } from "./snapshot-consumer.ts";
import type { StreamConsumer } from "./stream-consumer.ts";

/** The database-specific part of a mirror. */
export interface MirrorSource {
  /** Lists the selected tables, and makes sure that the log has their changes from now on. */
  listTables(): Promise<readonly MirrorTable[]>;
  /** Describes a table of the latest list without listing the others. Returns `undefined` if it was dropped since. */
  describe(table: MirrorTable): Promise<TableDescription | undefined>;
  /** The definitions of the tables must not change until the reader is closed. It may omit tables. */
  beginSnapshot(tables: readonly MirrorTable[]): Promise<SnapshotReader>;
  /**
   * Whether the pending `beginSnapshot` is certain to include every change that was logged before this call. With this
   * method the stream continues while a snapshot waits; without it, the stream is closed first.
   */
  isSnapshotWaiting?(): Promise<boolean>;
  /** Before a drain ends: resolves when `listTables` reflects the earlier changes of these tables. */
  settle?(tables: readonly MirrorTable[]): Promise<void>;
  /** @param refresh Lists the tables again, for a change whose definition is newer than the last list. */
  openStream(skips: ChangeFilter, refresh: () => Promise<void>): Promise<StreamConsumer>;
  /** Interrupts pending calls. */
  close(): Promise<void>;
}

interface MirrorSetup {
  /** The server and the database, without credentials. */
  readonly origin: string;
  readonly source: MirrorSource;
  readonly state: MirrorState;
  readonly config: CaptureConfig;
  readonly context: MirrorContext;
}

/** Half of the events that the journal of a SQL sink retains to recognize a replay. */
const MAX_REPLAYED_EVENTS = 50_000;
/** The delay between a sink's report of a stale table and the refresh, which bounds the rate of copies. */
const STALE_REFRESH_MS = 1000;
const SNAPSHOT_POLL_MS = 20;
/** At its end, a drain copies tables that keep changing this often, and tries this often to copy a locked table. */
const DRAIN_ROUNDS = 2;
const DRAIN_ATTEMPTS = 20;

/**
 * `consume: mirror`. Alternates between copying the tables that need it and streaming changes. Each table is copied at
 * a known log position, and its changes up to that position are skipped.
 *
 * States: copying (`copy`) or streaming (`stream`) → waiting for the deliveries in flight (`next`) → switching
 * (`switching`) → copying or streaming. A snapshot may be pending (`isPreparing`) while it streams. A failed switch or
 * `close` sets `failure`, which is final.
 *
 * Invariants:
 * - At most one phase is open, and a phase is closed for a switch only when all its deliveries are committed.
 * - The stream skips the changes of a table that has no complete copy, because its next copy includes them. While a
 *   snapshot is pending, a delivery with such changes is `held` until that is certain.
 * - The state is stored before a commit advances the position.
 * - When a drain ends, each table that existed at its start is at least as recent as that start.
 */
export class MirrorConsumer implements Consumer {
  private readonly setup: MirrorSetup;
  private readonly changed: Notifier;
  private readonly refreshes = new Mutex();
  private phase!: SnapshotConsumer | StreamConsumer;
  private copy: MirrorCopy | undefined;
  private stream: StreamConsumer | undefined;
  /** Opens the next phase once the deliveries in flight are committed. */
  private next: (() => Promise<void>) | undefined;
  private switching: Promise<void> | undefined;
  private isPreparing = false;
  private hasSkipped = false;
  private held: Delivery | undefined;
  private receiving: AbortController | undefined;
  private failure: { readonly error: unknown } | undefined;
  private tables: readonly MirrorTable[] = [];
  /** The tables that existed at the start, and were not copied since. */
  private readonly uncopied = new Set<string>();
  private inFlight = 0;
  private nacks = 0;
  private drainRounds = 0;
  private refreshError: string | undefined;
  private cancelRefresh: () => void = () => {};

  private constructor(setup: MirrorSetup) {
    this.setup = setup;
    this.changed = new Notifier(setup.context.clock);
  }

  static async open(setup: MirrorSetup): Promise<MirrorConsumer> {
    const consumer = new MirrorConsumer(setup);
    try {
      await consumer.start();
    } catch (error) {
      await consumer.copy?.close();
      throw error;
    }
    return consumer;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    await this.checkTargets();
    while (!signal.aborted) {
      if (this.failure) throw this.failure.error;
      if (this.next && this.inFlight === 0) this.switchPhase(this.next);
      if (this.next || this.switching) await this.changed.wait(signal);
      else if (!this.held) await this.poll(max, signal);
      else if (await this.mayDeliver()) return this.track(this.held);
      else await this.changed.wait(signal, SNAPSHOT_POLL_MS);
    }
    return EMPTY_DELIVERY;
  }

  readonly close: () => Promise<void> = once(async () => {
    this.failure ??= { error: new Error("the mirror was closed") };
    this.cancelRefresh();
    this.changed.notify();
    await this.closePhase();
    // If the store is unavailable, the copy counts as interrupted.
    if (this.inFlight === 0) await this.copy?.forgetIfUnwritten().catch(() => {});
    await this.setup.source.close();
    await this.switching;
    // The switch may have opened another phase.
    await this.closePhase();
  });

  /** Describes one table. Returns `undefined` unless the mirror has listed it. */
  async describeListed(name: string): Promise<TableDescription | undefined> {
    const { source } = this.setup;
    if (this.copy?.isCopying(name)) return await this.copy.describe((table) => source.describe(table));

    const table = this.tables.find((listed) => sourceTableName(listed) === name);
    return table && (await source.describe(table));
  }

  status(): EndpointStatus {
    const tables = this.tables.map((table) => this.statusOf(table));
    const status = { ...this.phase.status(), tables };
    const pending = this.pending.map(sourceTableName);
    const details = { ...(this.switching ? { mode: "preparing" } : status.details), pending_tables: pending };
    if (this.switching) return { healthy: true, target: status.target, tables, details };
    return { ...status, ...(this.refreshError !== undefined && { healthy: false, error: this.refreshError }), details };
  }

  private statusOf(table: MirrorTable): NonNullable<EndpointStatus["tables"]>[number] {
    const { state } = this.setup;
    const name = sourceTableName(table);
    if (state.isComplete(table)) return { name, state: "streaming" };
    const { estimatedRows } = table;
    const progress = this.copy?.progressOf(name);
    if (progress) return { name, state: "copying", estimatedRows, ...progress };
    return { name, state: "waiting", estimatedRows, reason: state.wasStarted(table) ? state.reason(table) : undefined };
  }

  /** The tables that need a copy. */
  private get pending(): MirrorTable[] {
    return this.tables.filter((table) => !this.setup.state.isComplete(table));
  }

  private get isStreaming(): boolean {
    return this.stream !== undefined && !this.next && !this.failure;
  }

  private async start(): Promise<void> {
    const { source, state, context } = this.setup;
    for (const target of mirrorTargets(context)) {
      target.origin = this.setup.origin;
      target.onStale = () => this.scheduleRefresh(STALE_REFRESH_MS);
      target.mayBeReplayed = (name) => state.mayOverlap(name, this.stream?.log.confirmed ?? 0n);
    }
    await this.refresh();
    for (const table of this.tables) this.uncopied.add(sourceTableName(table));
    const { pending } = this;
    const canStream = source.isSnapshotWaiting !== undefined && pending.length < this.tables.length;
    if (pending.length > 0 && !canStream) return this.copyPending();
    await this.openStream();
    if (pending.length > 0) this.requestCopy();
  }

  /**
   * Finds an unsuitable target table before the first table is copied, while the source can still remove what it has
   * created. The sinks get the source's description only after `open`.
   */
  private readonly checkTargets = once(async () => {
    const { state, context } = this.setup;
    if (state.latestPosition > 0n) return;

    for (const target of mirrorTargets(context))
      for (const table of this.pending) await target.checkCopy(sourceTableName(table));
  });

  /** Reads the next delivery into `held`. */
  private async poll(max: number, signal: AbortSignal): Promise<void> {
    const receiving = new AbortScope(signal);
    this.receiving = receiving;
    this.hasSkipped = false;
    try {
      const delivery = await this.phase.receive(max, receiving.signal);
      if (delivery !== EMPTY_DELIVERY) this.held = delivery;
    } catch (error) {
      if (!isEndOfInput(error)) throw error;
      if (this.next) return;
      if (!this.stream) this.next = () => this.copyNextTable();
      else if (this.inFlight > 0 || this.isPreparing) await this.changed.wait(signal);
      else if (await this.isDrained()) throw error;
    } finally {
      receiving.release();
    }
  }

  private async mayDeliver(): Promise<boolean> {
    if (!this.isPreparing || !this.hasSkipped) return true;
    return await this.setup.source.isSnapshotWaiting!();
  }

  /** Called at the end of the stream. Requests another round of copies if the drain needs one. */
  private async isDrained(): Promise<boolean> {
    const { source, state, context } = this.setup;
    const isUncopied = (table: MirrorTable): boolean => this.uncopied.has(sourceTableName(table));
    if (this.drainRounds++ === 0)
      await source.settle?.(this.tables.filter((table) => isUncopied(table) && state.isComplete(table)));
    await this.refresh();
    // A periodic refresh may have requested a copy meanwhile.
    if (!this.isStreaming || this.isPreparing) return false;
    const { pending } = this;
    if (pending.length === 0) return true;
    const outdated = pending.filter(isUncopied).map(sourceTableName);
    if (this.drainRounds <= (outdated.length > 0 ? DRAIN_ATTEMPTS : DRAIN_ROUNDS)) {
      this.requestCopy();
      return false;
    }
    if (outdated.length > 0) throw cdcErrors.NOT_COPIED({ tables: outdated.join(", ") });
    context.log.warn(`${pending.map(sourceTableName).join(", ")} changed during the drain, and the next run copies it`);
    return true;
  }

  private track(delivery: Delivery): Delivery {
    const { state } = this.setup;
    const nacksBefore = this.nacks;
    this.held = undefined;
    this.inFlight++;
    return {
      ...delivery,
      unsafeDetach: undefined,
      commitPart: async (dispositions) => {
        this.copy?.markWritten();
        await state.save();
        await delivery.commitPart?.(dispositions);
      },
      commit: async (dispositions) => {
        const isNack = ({ type }: Disposition): boolean => type === "nack";
        if (!dispositions?.every(isNack)) this.copy?.markWritten();
        try {
          if (this.nacks === nacksBefore) this.nacks += dispositions?.some(isNack) ? 1 : 0;
          else if (!dispositions?.every(isNack)) await this.invalidateKeylessTables();
          await state.save();
          await delivery.commit(dispositions);
          if (this.stream) state.confirm(this.stream.log.confirmed);
          await state.save();
        } finally {
          this.inFlight--;
          this.changed.notify();
        }
      },
    };
  }

  /** A batch that was written after a nack is redelivered, which would duplicate rows that have no key. */
  private async invalidateKeylessTables(): Promise<void> {
    const keyless = this.tables.filter(({ hasKey }) => !hasKey);
    if (keyless.length === 0 || (this.stream && skipsReplays(this.setup.context))) return;
    for (const table of keyless) this.setup.state.invalidate(table, "it has no key, and a batch overtook a failed one");
    await this.setup.state.save();
    throw new Error("a batch overtook a failed one, so the tables without a key are copied again");
  }

  /** A held delivery is dropped: the next stream starts before it. */
  private switchPhase(open: () => Promise<void>): void {
    this.next = this.stream = this.held = undefined;
    this.cancelRefresh();
    this.switching = this.phase
      .close()
      // A refresh must not apply an older catalog to a newer copy.
      .then(() => this.refreshes.run(async () => {}))
      .then(() => (this.failure ? undefined : open()))
      .catch((error: unknown) => {
        this.failure ??= { error };
      })
      .finally(() => {
        this.switching = undefined;
        this.changed.notify();
      });
  }

  private async closePhase(): Promise<void> {
    await Promise.all([this.phase.close(), this.copy?.close()]);
  }

  private switchTo(open: () => Promise<void>): void {
    this.next = open;
    this.receiving?.abort();
    this.changed.notify();
  }

  /** Leaves the stream for a copy of the pending tables, as late as the source allows. */
  private requestCopy(): void {
    const { source, state, context } = this.setup;
    if (!source.isSnapshotWaiting) return void this.switchTo(() => this.refresh().then(() => this.copyPending()));
    const { pending } = this;
    this.isPreparing = true;
    this.beginSnapshot(pending).then(
      async (reader) => {
        if (this.failure) return await reader.close();
        this.copy = new MirrorCopy(reader, pending, state, context);
        this.switchTo(() => {
          this.isPreparing = false;
          return this.copyNextTable();
        });
      },
      (error: unknown) => {
        this.failure ??= { error };
        this.receiving?.abort();
        this.changed.notify();
      },
    );
  }

  private async copyPending(): Promise<void> {
    const { state, context } = this.setup;
    const { pending } = this;
    if (pending.length === 0) return this.openStream();
    this.copy = new MirrorCopy(await this.beginSnapshot(pending), pending, state, context);
    await this.copyNextTable();
  }

  /** Rejects if a table may not be copied again. The state already has the reason, so a restart fails in the same way. */
  private async beginSnapshot(tables: readonly MirrorTable[]): Promise<SnapshotReader> {
    const { source, state, config, context } = this.setup;
    for (const table of tables.filter((candidate) => state.wasCopied(candidate)))
      checkRecopy(config, context, { table: sourceTableName(table), reason: state.reason(table) });

    return await source.beginSnapshot(tables);
  }

  private async copyNextTable(): Promise<void> {
    const copy = this.copy!;
    const rows = await copy.next();
    if (rows) {
      this.phase = rows;
      return;
    }
    await copy.close();
    this.copy = undefined;
    for (const name of copy.copied) this.uncopied.delete(name);
    if (copy.copied.length > 0) this.setup.context.log.info("the tables are copied; streaming changes");
    await this.openStream();
  }

  private async openStream(): Promise<void> {
    const { source, state, context } = this.setup;
    const sinksSkipReplays = skipsReplays(context);
    const transaction = { position: -1n, keylessEvents: new Map<string, number>() };
    const skips: ChangeFilter = (table, position) => {
      if (state.includes(table, position)) return (this.hasSkipped = true);
      if (sinksSkipReplays || table.keyColumns.length > 0) return false;
      // A restart replays a transaction from its start, which duplicates keyless rows unless the sink recognizes them.
      if (transaction.position !== position) transaction.keylessEvents.clear();
      transaction.position = position;
      const count = (transaction.keylessEvents.get(sourceTableName(table)) ?? 0) + 1;
      transaction.keylessEvents.set(sourceTableName(table), count);
      if (count === MAX_REPLAYED_EVENTS) state.forbidReplay(table, position);
      return false;
    };
    this.phase = this.stream = await source.openStream(skips, () => this.refresh());
    this.scheduleRefresh();
  }

  /** Compares the source's catalog and the sinks' reports with the state. */
  private refresh(): Promise<void> {
    const { source, state, context } = this.setup;
    return this.refreshes.run(async () => {
      this.tables = (await source.listTables()).toSorted(compareTables);
      for (const table of state.reconcile(this.tables)) {
        for (const target of mirrorTargets(context)) await target.addColumns(sourceTableName(table));
        state.accept(table);
      }
      const complete = new Map(this.tables.filter((t) => state.isComplete(t)).map((t) => [sourceTableName(t), t]));
      for (const target of mirrorTargets(context))
        for (const [name, reason] of await target.staleTables([...complete.keys()]))
          state.invalidate(complete.get(name)!, reason);
      await state.save();
    });
  }

  private scheduleRefresh(atMostMs = Infinity): void {
    if (!this.isStreaming) return;
    const { context, config } = this.setup;
    this.cancelRefresh();
    this.cancelRefresh = context.clock.timer(
      Math.min(atMostMs, config.refresh_interval_ms ?? DEFAULT_REFRESH_INTERVAL_MS),
      () => void this.refreshWhileStreaming().then(() => this.scheduleRefresh()),
    );
  }

  /** A failure makes the source unhealthy, but does not stop the changes of the other tables. */
  private async refreshWhileStreaming(): Promise<void> {
    const { state, context } = this.setup;
    const { stream } = this;
    try {
      await this.refresh();
      this.refreshError = undefined;
    } catch (error) {
      const message = `new and altered tables are not mirrored until this error is fixed: ${describeError(error)}`;
      if (!this.failure && message !== this.refreshError) context.log.error(message);
      this.refreshError = message;
      return;
    }
    if (!this.isStreaming || this.isPreparing || stream !== this.stream || this.pending.length === 0) return;
    // The stream first catches up with the previous copy, so that a table that keeps changing cannot starve it.
    if (stream!.log.confirmed >= state.latestPosition) this.requestCopy();
  }
}
