import { fileURLToPath } from "node:url";
import type { FaultProxy } from "@mqb/testkit";
import type { PrivateServer } from "../servers.ts";
import type { SmallDisk } from "../small-disk.ts";
import type { Order } from "../verify.ts";

/** The fraction of a round's rows for broker pairs, large enough that rows are in flight at the event. */
export const BROKER_ROW_SCALE = 0.4;

/** Writes rows with a client that is independent of mqb. */
export interface SourceClient {
  /** Resolves when each row is stored exactly once, or is queued for sending. */
  append(rows: readonly string[]): Promise<void>;
  /** Whether all rows were consumed, for sources that cannot be drained. */
  isEmpty?(): Promise<boolean>;
}

/** Reads rows with a client that is independent of mqb. */
export interface SinkClient {
  /** A number that increases as rows arrive. It is polled, so it must be cheap. */
  progress(): Promise<number>;
  /** All delivered rows, in order. */
  readAll(): Promise<Iterable<string>>;
}

/** The available fault injectors. */
export interface FaultInjectors {
  /** The proxy between mqb and the source. */
  readonly source?: FaultProxy;
  /** The proxy between mqb and the sink. */
  readonly sink?: FaultProxy;
  readonly servers: readonly PrivateServer[];
  /** The disk that holds mqb's state. */
  readonly stateDisk?: SmallDisk;
}

/** A source, a sink and the route between them, set up for one run. */
export interface OpenPair {
  /** Plugin directories to list in the configuration. */
  readonly plugins: readonly string[];
  readonly input: object;
  readonly output: object;
  readonly inputMiddlewares?: readonly object[];
  readonly outputMiddlewares?: readonly object[];
  /** The route's `handler`. */
  readonly handler?: object;
  /** The route's `concurrency`. */
  readonly concurrency: number;
  /** The fraction of the planned rows to use, for slow pairs. Default: 1. */
  readonly rowScale?: number;
  readonly source: SourceClient;
  readonly sink: SinkClient;
  readonly faults: FaultInjectors;
  /** `last value`: the sink keeps one row per record, which must be the newest. */
  readonly order: Order | "last value";
  /** False if the pair guarantees no duplicates. */
  readonly allowsDuplicates: boolean;
  /** Duplicates caused by the test's own source retries or missing sink responses. */
  externalDuplicates?(): number;
}

/** The environment of a run. */
export interface TestContext {
  /** A temporary directory. */
  readonly directory: string;
  /** Registers a cleanup. Cleanups run in reverse order, even if setup fails. */
  defer(cleanup: () => unknown): void;
}

export interface Pair {
  readonly name: string;
  /** Required servers, as named by `scripts/services`. */
  readonly services: readonly string[];
  open(context: TestContext): Promise<OpenPair>;
}

/** The directory of a built plugin in this repository. */
export function pluginDirectory(name: string): string {
  return fileURLToPath(new URL(`../../../../plugins/${name}`, import.meta.url));
}
