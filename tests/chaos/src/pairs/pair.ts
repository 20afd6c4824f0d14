import { fileURLToPath } from "node:url";
import type { FaultProxy } from "@mqb/testkit";
import type { Order } from "../ledger.ts";
import type { PrivateServer } from "../servers.ts";
import type { SmallDisk } from "../small-disk.ts";

/** The fraction of a round's rows for broker pairs, large enough that rows are in flight at the event. */
export const BROKER_SHARE = 0.4;

/** Writes rows with a client that is independent of mqb. */
export interface SourceEnd {
  /** Resolves when each row is stored exactly once, or is queued for sending. */
  append(rows: readonly string[]): Promise<void>;
  /** Whether all rows were consumed, for sources that cannot be drained. */
  isEmpty?(): Promise<boolean>;
}

/** Reads rows with a client that is independent of mqb. */
export interface SinkEnd {
  /** A number that increases as rows arrive. It is polled, so it must be cheap. */
  progress(): Promise<number>;
  /** All delivered rows, in order. */
  arrivals(): Promise<Iterable<string>>;
}

/** The available fault injectors. */
export interface Faults {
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
  /** The route's `concurrency`. */
  readonly concurrency: number;
  /** The fraction of the planned rows to use, for slow pairs. Default: 1. */
  readonly share?: number;
  readonly source: SourceEnd;
  readonly sink: SinkEnd;
  readonly faults: Faults;
  readonly order: Order;
  /** False if the pair guarantees no duplicates. */
  readonly mayDouble: boolean;
  /** Duplicates caused by the test's own source retries or missing sink responses. */
  doubledByEnds?(): number;
}

/** The environment of a run. */
export interface World {
  /** A temporary directory. */
  readonly folder: string;
  /** Registers a cleanup. Cleanups run in reverse order, even if setup fails. */
  defer(undo: () => unknown): void;
}

export interface Pair {
  readonly name: string;
  /** Required servers, as named by `scripts/services`. */
  readonly needs: readonly string[];
  open(world: World): Promise<OpenPair>;
}

/** The directory of a built plugin in this repository. */
export function pluginFolder(name: string): string {
  return fileURLToPath(new URL(`../../../../plugins/${name}`, import.meta.url));
}
