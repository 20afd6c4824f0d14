import {
  AbortScope,
  type Consumer,
  type Delivery,
  type Disposition,
  describeError,
  EMPTY_DELIVERY,
  type EndpointStatus,
  isEndOfInput,
  Notifier,
  type OpenContext,
  once,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { compareTables, sourceTableName } from "@mqb/sql";
import { DEFAULT_REFRESH_INTERVAL_MS } from "./config.ts";
import type { ChangeFilter } from "./log-consumer.ts";
import type { MirrorState, MirrorTable } from "./mirror-state.ts";
import { missingInTarget } from "./mirror-target.ts";
import { SnapshotConsumer, type SnapshotReader } from "./snapshot-consumer.ts";
import type { StreamConsumer } from "./stream-consumer.ts";

/** The database-specific part of a mirror. */
export interface MirrorSource {
  /** Lists the selected tables, and makes sure that the log has their changes from now on. */
  listTables(): Promise<readonly MirrorTable[]>;
  beginSnapshot(tables: readonly MirrorTable[]): Promise<SnapshotReader>;
  openStream(skips: ChangeFilter): Promise<StreamConsumer>;
  /** Interrupts pending calls. */
  close(): Promise<void>;
}

interface MirrorSetup {
  readonly source: MirrorSource;
  readonly state: MirrorState;
  readonly refreshIntervalMs: number | null | undefined;
  readonly context: Pick<OpenContext, "clock" | "log" | "local" | "route">;
}

/** Half of the events that the journal of a SQL sink retains to recognize a replay. */
const MAX_REPLAYED_EVENTS = 50_000;

/**
 * `consume: mirror`. Alternates between copying the tables that need it and streaming changes.
 *
 * Each table is copied at a known log position, and its changes up to that position are skipped. An interrupted table
 * is copied again after a truncate event: rows from two snapshots could not be reconciled with one stream.
 *
 * States: copying (`finishCopy` is set) or streaming (`streaming`) → waiting for the deliveries in flight (`next`) →
 * switching (`switching`) → copying or streaming. A failed switch or `close` sets `failure`, which is final.
 *
 * Invariants:
 * - At most one phase is open, and a phase is closed for a switch only when all its deliveries are committed.
 * - A table is stored as incomplete before its copy starts, and as complete only after all its rows are acked.
 * - A commit resolves only after the state is stored.
 * - The stream skips the changes of a table that has no complete copy, because its next copy includes them.
 */
export class MirrorConsumer implements Consumer {
  private readonly setup: MirrorSetup;
  private readonly changed: Notifier;
  private phase!: SnapshotConsumer | StreamConsumer;
  /** Opens the next phase once the deliveries in flight are committed. */
  private next: (() => Promise<void>) | undefined;
  private switching: Promise<void> | undefined;
  private streaming: StreamConsumer | undefined;
  private receiving: AbortController | undefined;
  private failure: { readonly error: unknown } | undefined;
  private tables: readonly MirrorTable[] = [];
  private finishCopy: (() => Promise<void>) | undefined;
  private inFlight = 0;
  private nacks = 0;
  private hasCheckedAtEnd = false;
  private lastRefreshError: string | undefined;
  private cancelRefresh: () => void = () => {};

  private constructor(setup: MirrorSetup) {
    this.setup = setup;
    this.changed = new Notifier(setup.context.clock);
  }

  static async open(setup: MirrorSetup): Promise<MirrorConsumer> {
    const { source, state, context } = setup;
    // A target table that was dropped would otherwise receive only the future changes.
    for (const table of await missingInTarget(context, await source.listTables()))
      if (state.wasStarted(table)) state.invalidate(table);
    const consumer = new MirrorConsumer(setup);
    await consumer.copyOrStream();
    return consumer;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    while (!signal.aborted) {
      if (this.failure) throw this.failure.error;
      if (this.next && this.inFlight === 0) this.switchPhase(this.next);
      if (this.next || this.switching) await this.changed.wait(signal);
      else {
        const delivery = await this.poll(max, signal);
        if (delivery !== EMPTY_DELIVERY) return this.track(delivery);
      }
    }
    return EMPTY_DELIVERY;
  }

  readonly close: () => Promise<void> = once(async () => {
    this.failure ??= { error: new Error("the mirror was closed") };
    this.cancelRefresh();
    this.changed.notify();
    await this.phase.close();
    await this.setup.source.close();
    await this.switching;
    // The switch may have opened another phase.
    await this.phase.close();
  });

  status(): EndpointStatus {
    const status = this.phase.status();
    if (!this.switching) return status;
    return { healthy: true, target: status.target, details: { mode: "preparing" } };
  }

  private async poll(max: number, signal: AbortSignal): Promise<Delivery> {
    const receiving = new AbortScope(signal);
    this.receiving = receiving;
    try {
      return await this.phase.receive(max, receiving.signal);
    } catch (error) {
      if (!isEndOfInput(error)) throw error;
      if (this.finishCopy) this.next = this.finishCopy;
      else if (!this.hasCheckedAtEnd && (await this.pendingTables()).length > 0) {
        // One more round only, so that a drain ends even if the schema keeps changing.
        this.hasCheckedAtEnd = true;
        this.next = () => this.copyOrStream();
      } else throw error;
      return EMPTY_DELIVERY;
    } finally {
      receiving.release();
    }
  }

  private track(delivery: Delivery): Delivery {
    const nacksBefore = this.nacks;
    this.inFlight++;
    return {
      batch: delivery.batch,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      commit: async (dispositions) => {
        const isNack = ({ type }: Disposition): boolean => type === "nack";
        try {
          if (this.nacks === nacksBefore) this.nacks += dispositions?.some(isNack) ? 1 : 0;
          else if (!dispositions?.every(isNack)) await this.invalidateKeylessTables();
          await delivery.commit(dispositions);
          if (this.streaming) this.setup.state.confirm(this.streaming.log.confirmed);
          await this.setup.state.save();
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
    if (keyless.length === 0) return;
    for (const table of keyless) this.setup.state.invalidate(table);
    await this.setup.state.save();
    throw new Error("a batch overtook a failed one, so the tables without a key are copied again");
  }

  private switchPhase(open: () => Promise<void>): void {
    this.next = this.finishCopy = this.streaming = undefined;
    this.cancelRefresh();
    this.switching = this.phase
      .close()
      .then(() => (this.failure ? undefined : open()))
      .catch((error: unknown) => {
        this.failure ??= { error };
      })
      .finally(() => {
        this.switching = undefined;
        this.changed.notify();
      });
  }

  private async pendingTables(): Promise<MirrorTable[]> {
    const { source, state } = this.setup;
    this.tables = (await source.listTables()).toSorted(compareTables);
    const pending = state.reconcile(this.tables);
    await state.save();
    return pending;
  }

  private async copyOrStream(): Promise<void> {
    const pending = await this.pendingTables();
    await (pending.length > 0 ? this.copy(pending) : this.stream());
  }

  private async copy(pending: MirrorTable[]): Promise<void> {
    const { source, state, context } = this.setup;
    // A truncate event also makes the sink create a table that has no rows.
    const missing = await missingInTarget(context, pending);
    const scans = pending.map((table) => ({ ...table, truncate: state.wasStarted(table) || missing.includes(table) }));
    const replaced = pending.filter((table) => state.wasStarted(table)).map(sourceTableName);
    if (replaced.length > 0) context.log.warn(`replacing all rows with a new copy of ${replaced.join(", ")}`);
    context.log.info(`copying ${pending.map(sourceTableName).join(", ")}`);
    for (const table of pending) state.invalidate(table);
    await state.save();
    const reader = await source.beginSnapshot(pending);
    const completeFirst = (count: number): Promise<void> => {
      for (const table of pending.splice(0, count)) state.complete(table, reader.position);
      return state.save();
    };
    this.phase = new SnapshotConsumer({
      reader,
      scans,
      clock: context.clock,
      onProgress: (last) => completeFirst(pending.findIndex((table) => compareTables(table, last) === 0)),
    });
    this.finishCopy = async () => {
      await completeFirst(pending.length);
      context.log.info("the tables are copied; streaming changes");
      await this.stream();
    };
  }

  private async stream(): Promise<void> {
    const { source, state } = this.setup;
    const transaction = { position: -1n, keylessEvents: new Map<string, number>() };
    const stream = await source.openStream((table, position) => {
      if (state.includes(table, position)) return true;
      if (table.keyColumns.length > 0) return false;
      // A restart replays a transaction from its start, which duplicates keyless rows unless the sink recognizes them.
      if (transaction.position !== position) transaction.keylessEvents.clear();
      transaction.position = position;
      const count = (transaction.keylessEvents.get(sourceTableName(table)) ?? 0) + 1;
      transaction.keylessEvents.set(sourceTableName(table), count);
      if (count === MAX_REPLAYED_EVENTS) state.forbidReplay(table, position);
      return false;
    });
    this.phase = this.streaming = stream;
    this.scheduleRefresh(stream);
  }

  private scheduleRefresh(stream: StreamConsumer): void {
    if (!this.isStreaming(stream)) return;
    const { context, refreshIntervalMs } = this.setup;
    this.cancelRefresh = context.clock.timer(refreshIntervalMs ?? DEFAULT_REFRESH_INTERVAL_MS, () => {
      void this.refresh(stream).then(() => this.scheduleRefresh(stream));
    });
  }

  /** Looks for new and altered tables. A failure does not stop the changes of the other tables. */
  private async refresh(stream: StreamConsumer): Promise<void> {
    const { source, state, context } = this.setup;
    try {
      const tables = await source.listTables();
      if (!this.isStreaming(stream)) return;
      this.tables = tables;
      const pending = state.reconcile(tables);
      await state.save();
      this.lastRefreshError = undefined;
      // The stream first catches up with the previous copy, so that a table that keeps changing cannot starve it.
      if (pending.length === 0 || stream.log.confirmed < state.latestPosition || !this.isStreaming(stream)) return;
      this.next = () => this.copyOrStream();
      this.receiving?.abort();
    } catch (error) {
      const reason = describeError(error);
      if (this.failure || reason === this.lastRefreshError) return;
      this.lastRefreshError = reason;
      context.log.error(`new and altered tables are not mirrored until this error is fixed: ${reason}`);
    }
  }

  private isStreaming(stream: StreamConsumer): boolean {
    return !this.next && !this.failure && this.streaming === stream;
  }
}
