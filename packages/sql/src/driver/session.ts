import { classifyError, errors, kindOf, Mutex } from "@mqb/sdk";
import { afterGrace, endPool } from "../connection/pool.ts";
import { quoteIdentifier } from "../options/table-name.ts";
import type { DriverConnection, DriverDefinition, DriverSettings, TextRow } from "./definition.ts";

const DEFAULT_MAX_PARAMETERS = 2000;

type Work<T> = (connection: DriverConnection) => Promise<T>;

/** Whether another attempt may succeed. */
export function isTransient(error: unknown): boolean {
  return ["connection", "retryable"].includes(kindOf(error, "retryable"));
}

/** Lends one connection to one caller at a time, and classifies its errors. It connects on first use, and again after an outage. */
export class Session {
  readonly definition: DriverDefinition;
  readonly target: string;
  readonly quote: (name: string) => string;
  readonly maxParameters: number;
  private readonly settings: DriverSettings;
  private readonly mutex = new Mutex();
  private connection: DriverConnection | undefined;
  private isClosed = false;

  constructor(definition: DriverDefinition, settings: DriverSettings, target: string) {
    this.definition = definition;
    this.settings = settings;
    this.target = target;
    this.quote = definition.quote ?? quoteIdentifier;
    this.maxParameters = definition.maxParameters ?? DEFAULT_MAX_PARAMETERS;
  }

  /** Returns another session of the same database, which the caller closes. */
  fork(): Session {
    return new Session(this.definition, this.settings, this.target);
  }

  use<T>(work: Work<T>, signal?: AbortSignal): Promise<T> {
    return this.mutex.run(async () => {
      if (this.isClosed) throw errors.CLOSED({ target: this.target });
      signal?.throwIfAborted();

      const stopWaiting = afterGrace(signal, () => this.connection?.interrupt?.());
      try {
        this.connection ??= await this.definition.connect(this.settings);
        return await work(this.connection);
      } catch (thrown) {
        const error = classifyError(thrown, this.target, this.definition.classify);
        if (error.kind === "connection") await this.disconnect();
        throw error;
      } finally {
        stopWaiting();
      }
    });
  }

  transaction<T>(work: Work<T>, signal?: AbortSignal): Promise<T> {
    return this.use(async (connection) => {
      await connection.execute("BEGIN", []);
      try {
        const result = await work(connection);
        await connection.execute("COMMIT", []);
        return result;
      } catch (error) {
        await connection.execute("ROLLBACK", []).catch(() => this.disconnect());
        throw error;
      }
    }, signal);
  }

  async execute(sql: string): Promise<void> {
    await this.use((connection) => connection.execute(sql, []));
  }

  /** Returns the whole result of a statement. */
  rows(sql: string, values: TextRow, signal?: AbortSignal): Promise<TextRow[]> {
    return this.use(async (connection) => {
      const chunks: (readonly TextRow[])[] = [];
      for await (const chunk of connection.query(sql, values)) chunks.push(chunk);
      return chunks.flat();
    }, signal);
  }

  close(): Promise<void> {
    this.isClosed = true;
    const disconnected = this.mutex.run(() => this.disconnect());
    return endPool(disconnected, () => this.connection?.interrupt?.());
  }

  private async disconnect(): Promise<void> {
    const { connection } = this;
    this.connection = undefined;
    try {
      await connection?.close();
    } catch {
      // Every acknowledged write is committed, and the caller may have a better error to report.
    }
  }
}
