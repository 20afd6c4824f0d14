import { hash } from "node:crypto";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { Mutex, type OpenContext, type StateEntry, type StateStore, StoredFormat } from "@mqb/sdk";
import { asError, rethrowFormatError } from "@mqb/sdk/unstable";
import type { AggregateSettings } from "../config.ts";
import { errors } from "../errors.ts";
import { handoverKey } from "../key.ts";
import type { ExpectedMessage } from "./expected.ts";
import type { CloseReason, Redeliveries } from "./redeliveries.ts";

const FORMAT = new StoredFormat(1);

/** MongoDB and MariaDB accept 16 MiB in one write. */
const MAX_STORED_LENGTH = 12 * 1024 * 1024;
/** Maximum attempts when other replicas start or end at the same time. */
const MAX_ATTEMPTS = 32;

interface Location {
  readonly prefix: string;
  readonly openStore: () => Promise<StateStore>;
}

/**
 * Passes the counted and unacknowledged messages from one run of a route to the next, in one entry next to the totals.
 *
 * A run adds its messages to the entry when it ends. The next one empties the entry before its first batch, so no other replica or
 * later run uses them too. It does not do that when it opens, because a standby opens long before the active process ends.
 */
export class Handover implements AsyncDisposable {
  private readonly redeliveries: Redeliveries;
  private readonly key: string;
  private readonly openStore: Location["openStore"];
  private readonly mutex = new Mutex();
  private context: OpenContext;
  /** Set while the step is open. */
  private store: StateStore | undefined;
  private closeReason: CloseReason | undefined;
  private isRestored = false;
  private isSaved = false;

  constructor(redeliveries: Redeliveries, settings: AggregateSettings, context: OpenContext, location: Location) {
    // The step's index is omitted, because a route that has failed is often repaired with one more step.
    const chain = context.path.replace(/\[\d+\](?=[^[]*$)/, "");
    const totals = [settings, ...(settings.entries ?? [])].map(({ key, into }) => [key, into]);
    const step = hash("sha256", JSON.stringify([context.route, chain, totals])).slice(0, 12);

    this.redeliveries = redeliveries;
    this.key = handoverKey(location.prefix, step);
    this.openStore = location.openStore;
    this.context = context;
  }

  /** Whether `restore` must be called before the next batch. */
  get needsRestore(): boolean {
    return !this.isRestored;
  }

  /** Called whenever the step opens. */
  open(store: StateStore, context: OpenContext): void {
    this.store = store;
    this.closeReason = undefined;
    this.context = context;
  }

  /** Takes the messages that earlier runs have left. Rejects with `STORE`. */
  restore(): Promise<void> {
    return this.mutex.run(async () => {
      if (this.isRestored) return;
      const messages = await this.update(this.store!, () => []).catch((cause: unknown) => {
        rethrowFormatError(cause);
        throw errors.STORE({ action: "read from" }, { cause });
      });
      this.redeliveries.restore(messages);
      this.isRestored = true;
    });
  }

  /** Called before the step closes its store. Saves the messages unless the route may open the step again. Never rejects. */
  async close(): Promise<void> {
    const reason = this.context.closing()?.reason;
    this.closeReason = reason;
    try {
      // A drain that got no messages must still drop those that did not return.
      if (reason === "end") await this.restore();
      if (reason !== undefined && reason !== "reconnect") await this.save();
    } catch (error) {
      this.context.log.debug("aggregate could not store its unacknowledged messages, and will try again", { error });
    }
    this.store = undefined;
  }

  /** Saves the messages of a route that has ended while it waited to reconnect, or whose store was disconnected. */
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.save();
    } catch (error) {
      const problem = "aggregate could not store its unacknowledged messages, and the next run counts them again";
      this.context.log.warn(`${problem}: ${asError(error).message}`, { error });
    }
  }

  private save(): Promise<void> {
    return this.mutex.run(async () => {
      const messages = this.isSaved ? [] : this.redeliveries.end(this.closeReason, this.context);
      if (messages.length === 0) return;

      const openAlready = this.store;
      const store = openAlready ?? (await this.openStore());
      try {
        await this.update(store, (stored) => [...stored, ...messages]);
        this.isSaved = true;
      } finally {
        if (!openAlready) await store.close();
      }
    });
  }

  /** Replaces the stored messages, with a version check. Returns those that were stored before. */
  private async update(
    store: StateStore,
    change: (stored: ExpectedMessage[]) => ExpectedMessage[],
  ): Promise<ExpectedMessage[]> {
    const { key } = this;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const [entry] = await store.getMany([key]);
      const stored = this.decode(entry);
      const changed = change(stored);
      if (stored.length + changed.length === 0) return stored;

      const write = { key, value: this.encode(changed), expectedVersion: entry?.version ?? null };
      const [result] = await store.putMany([write]);
      if (result!.type === "written") return stored;
    }
    throw errors.CONTENDED({ keys: 1, times: MAX_ATTEMPTS });
  }

  /** Returns JSON, like every other value of the table. If it is too long, it omits the least likely and the oldest messages. */
  private encode(messages: readonly ExpectedMessage[]): Buffer {
    const zstd = zstdCompressSync(JSON.stringify(messages)).toString("base64");
    if (zstd.length <= MAX_STORED_LENGTH) return Buffer.from(FORMAT.stringify({ zstd }));

    const certain = messages.filter(({ redelivery }) => redelivery === "certain");
    if (certain.length < messages.length) return this.encode(certain);

    const omitted = Math.ceil(messages.length * (1 - (0.9 * MAX_STORED_LENGTH) / zstd.length));
    this.context.log.warn(
      `aggregate cannot store ${omitted} unacknowledged messages, and counts them again if they return`,
    );
    return this.encode(messages.slice(omitted));
  }

  private decode(entry: StateEntry | undefined): ExpectedMessage[] {
    if (!entry) return [];
    const name = `the entry ${this.key} of the aggregate store of route ${this.context.route}`;
    const { zstd } = FORMAT.parse<{ zstd: string }>(name, Buffer.from(entry.value).toString(), ["mqb_format", "zstd"]);
    const messages = JSON.parse(zstdDecompressSync(Buffer.from(zstd, "base64")).toString()) as ExpectedMessage[];

    // JSON has null for the result of a skipped entry.
    return messages.map((message) => ({ ...message, results: message.results.map((result) => result ?? undefined) }));
  }
}
