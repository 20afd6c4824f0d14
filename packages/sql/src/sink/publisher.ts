import { setImmediate } from "node:timers/promises";
import {
  ACCEPTED,
  type EndpointStatus,
  failed,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import type { RowMaker, Rows } from "./rows.ts";
import { Writing } from "./writing.ts";

export interface PublisherSetup {
  readonly rows: RowMaker;
  readonly target: string;
  readonly details: Readonly<Record<string, unknown>>;
  readonly release: () => Promise<void>;
}

/** Writes each batch by as few statements as it can. */
export class SqlPublisher implements Publisher {
  private readonly setup: PublisherSetup;
  private readonly ahead = new WeakMap<MessageBatch, Promise<Rows>>();
  private closing: Promise<void> | undefined;
  private problem: string | undefined;

  constructor(setup: PublisherSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) throw errors.CLOSED({ target: this.setup.target });
    if (batch.length === 0) return undefined;
    const rows = this.ahead.get(batch) ?? this.setup.rows.make(batch);
    this.ahead.delete(batch);
    const writing = new Writing(signal);
    await writing.write(await rows);
    const { faults, stopped } = writing;
    if (stopped) this.problem = (stopped.error as Error).message;
    if (faults.size === 0) {
      this.problem = undefined;
      return undefined;
    }
    return Array.from({ length: batch.length }, (_, i) => (faults.has(i) ? failed(faults.get(i)) : ACCEPTED));
  }

  /** Rows of the next batch are made while the server writes this one. */
  willSend(batch: MessageBatch): void {
    if (this.closing || batch.length === 0) return;
    // In the next turn: the statement of the batch before has to leave first.
    const rows = setImmediate().then(() => this.setup.rows.make(batch));
    rows.catch(() => {});
    this.ahead.set(batch, rows);
  }

  close(): Promise<void> {
    return (this.closing ??= this.setup.release());
  }

  status(): EndpointStatus {
    const { target, details } = this.setup;
    const healthy = this.problem === undefined;
    return { healthy, target, details, ...(this.problem === undefined ? {} : { error: this.problem }) };
  }
}
