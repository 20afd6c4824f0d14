import {
  ACCEPTED,
  codeOf,
  describeError,
  type EndpointStatus,
  errors as commonErrors,
  failed,
  kindOf,
  type MessageBatch,
  orAborted,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { Attempt, type BatchWriter } from "./attempt.ts";
import type { Preparation } from "./schema/table-schema.ts";
import type { SchemaCache } from "./schema-cache.ts";
import { type Exclusively, SchemaLock } from "./schema-lock.ts";

export interface PublisherSetup {
  readonly writers: SchemaCache<BatchWriter>;
  readonly target: string;
  readonly details: () => Readonly<Record<string, unknown>>;
  /** Corrects the kind of an error using context that the driver lacks. */
  readonly reclassify: (error: unknown, batch: MessageBatch) => unknown;
  /** Replaces the error of a single message. */
  readonly explain?: ((error: unknown, batch: MessageBatch, index: number) => unknown) | undefined;
  readonly release: () => Promise<void>;
  readonly schema?: SchemaHooks;
  /** Throws a permanent error for a message that must neither be written nor define the table. */
  readonly screen?: ((batch: MessageBatch, index: number) => void) | undefined;
  /** See `OpenContext.stopsAtFailure`. */
  readonly stopsAtFailure?: boolean | undefined;
}

/** See `TableSchema`. */
interface SchemaHooks {
  prepare(input: MessageBatch | TableDescription): Promise<Preparation>;
  /** Whether `evolve` may change the type of a column because of a value. */
  mayWiden(): boolean;
  evolve(batch: MessageBatch): Promise<void>;
  rejectionWithoutTable(batch: MessageBatch, index: number): unknown;
  /** Describes the input if the table may still have to be created. */
  describeInput(): Promise<readonly TableDescription[]>;
  hasForeignKeys(): Promise<boolean>;
}

/**
 * Writes to one table. Each batch is one `Attempt` with the cached schema, and its unwritten part is sent again if the
 * schema has changed. The publisher is unhealthy while the last batch had a failure that no message caused, and rejects
 * every batch after `close`.
 */
export class SqlPublisher implements Publisher {
  private readonly setup: PublisherSetup;
  private readonly lock = new SchemaLock();
  private closing: Promise<void> | undefined;
  private lastError: string | undefined;

  constructor(setup: PublisherSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) throw commonErrors.CLOSED({ target: this.setup.target });
    if (batch.length === 0) return undefined;
    const outcomes = await this.writeScreened(batch, signal).catch((error: unknown) =>
      new Array<Outcome>(batch.length).fill(failed(this.setup.reclassify(error, batch))),
    );
    const failure = outcomes?.find(
      (outcome) => outcome.type === "failed" && kindOf(outcome.error, "retryable") !== "permanent",
    );
    this.lastError = failure?.type === "failed" ? describeError(failure.error) : undefined;
    return outcomes;
  }

  /** Reports a missing table or an invalid statement at startup. */
  async validate(signal: AbortSignal, createsTable: boolean): Promise<void> {
    try {
      await this.setup.writers.get(signal);
    } catch (error) {
      if (!createsTable || codeOf(error) !== "MQB_SQL_NO_TABLE") throw error;
    }
  }

  /** Creates the table if necessary. Returns `false` if the input does not define any column. */
  async prepare(input: MessageBatch | TableDescription): Promise<boolean> {
    const result = await this.setup.schema?.prepare(input);
    if (result === "prepared") this.setup.writers.invalidate();
    return result !== "absent";
  }

  /** Creates the table for an input that had no rows. */
  async flush(): Promise<void> {
    const tables = (await this.setup.schema?.describeInput()) ?? [];
    if (tables.length === 1) await this.prepare(tables[0]!);
  }

  async hasForeignKeys(): Promise<boolean> {
    return (await this.setup.schema?.hasForeignKeys()) ?? false;
  }

  close(): Promise<void> {
    return (this.closing ??= this.setup.release());
  }

  status(): EndpointStatus {
    const { lastError: error, setup } = this;
    return {
      healthy: error === undefined,
      target: setup.target,
      details: setup.details(),
      ...(error !== undefined && { error }),
    };
  }

  private async writeScreened(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { screen, stopsAtFailure, target } = this.setup;
    const rejections = new Map<number, Outcome>();
    for (let index = 0; screen && index < batch.length; index++) {
      try {
        screen(batch, index);
      } catch (error) {
        rejections.set(index, failed(error));
        if (stopsAtFailure) break;
      }
    }
    const [first] = rejections.keys();
    if (first === undefined) return this.write(batch, signal);
    const candidates = Uint32Array.from({ length: stopsAtFailure ? first : batch.length }, (_, index) => index);
    const admitted = candidates.filter((index) => !rejections.has(index));
    const written = await this.send(batch.select(admitted), signal);
    const outcomes = new Array<Outcome>(batch.length).fill(failed(commonErrors.NOT_ATTEMPTED({ target })));
    for (const [index, outcome] of rejections) outcomes[index] = outcome;
    for (const [i, index] of admitted.entries()) outcomes[index] = written?.[i] ?? ACCEPTED;
    return outcomes;
  }

  private async attempt(batch: MessageBatch, signal: AbortSignal, exclusively: Exclusively): Promise<Attempt> {
    const { writers, reclassify, schema, stopsAtFailure, target } = this.setup;
    const writer = await writers.get(signal);
    const verifySchema = async (): Promise<void> => {
      await schema?.evolve(batch);
      await writers.verify(writer, signal);
    };

    const attempt = new Attempt(
      signal,
      () => exclusively(verifySchema),
      (error) => reclassify(error, batch),
      stopsAtFailure ? () => commonErrors.NOT_ATTEMPTED({ target }) : undefined,
    );
    await writer(batch, attempt);
    return attempt;
  }

  private async write(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { reclassify, explain, schema } = this.setup;
    if (!(await orAborted(this.prepare(batch), signal))) {
      return Array.from({ length: batch.length }, (_, index) => {
        const error = schema?.rejectionWithoutTable(batch, index);
        return error ? failed(error) : ACCEPTED;
      });
    }
    const attempt = schema?.mayWiden()
      ? await this.lock.write((exclusively) => this.attempt(batch, signal, exclusively))
      : await this.attempt(batch, signal, (change) => change());
    const { failures, results, stopped } = attempt;
    if (failures.size === 0 && results.size === 0) return undefined;
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    for (const [position, outcome] of results) outcomes[position] = outcome;
    if (codeOf(stopped?.error) === "MQB_SQL_SCHEMA_CHANGED") {
      const positions = Uint32Array.from(failures.keys()).sort();
      const retried = await this.send(batch.select(positions), signal);
      for (const [i, position] of positions.entries()) outcomes[position] = retried?.[i] ?? ACCEPTED;
      return outcomes;
    }
    const byError = new Map([...new Set(failures.values())].map((error) => [error, reclassify(error, batch)]));
    for (const [position, cause] of failures) {
      const error = byError.get(cause);
      outcomes[position] = failed(explain ? explain(error, batch, position) : error);
    }
    return outcomes;
  }
}
