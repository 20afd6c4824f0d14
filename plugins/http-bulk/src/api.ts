import type { JsonValue } from "@mqb/json";
import type { ErrorCode } from "@mqb/sdk";
import type { Config } from "./config.ts";

export type WriteKind = "upsert" | "update" | "delete" | "truncate";

/** An `http_bulk` configuration. A preset adds the behavior that the configuration cannot express. */
export interface Api extends Config {
  readonly product?: Product;
}

export interface Product {
  /** Such as `Meilisearch index "books"`. */
  readonly target: string;
  /** Returns 2xx for `mqb doctor` if the index or collection exists. */
  readonly probePath: string;
  /** The first write creates a missing index. */
  readonly createsIndex?: boolean;
  /** Returns the stored document with the id `{id}`. */
  readonly documentPath?: string;
  /** Returns the path of a POST request that precedes a truncate. */
  refreshPath?(truncatePath: string): string;
  /** Ids in change events are converted to strings. */
  readonly stringIds?: boolean;
  /** Writes are confirmed before they are applied. */
  readonly unconfirmed?: boolean;
  readonly batchSize?: number;
  /** Returns why an id is invalid. If it is set, documents without an id are rejected before they are sent. */
  readonly checkId?: ((id: string) => string | undefined) | undefined;
  /** Returns the form of an id in a request path, or `undefined` if it has none. */
  quoteId?(id: string): string | undefined;
  /**
   * Classifies an error response, a failed entry or a failed job. `undefined` leaves the decision to the status.
   * `NO_INDEX` is a success for deletes.
   */
  classify?(failure: JsonValue): ErrorCode | "NO_INDEX" | undefined;
}

/** Whether `name` denotes exactly one index or collection. */
export function isIndexName(name: string): boolean {
  return !/^\.{0,2}$|^_all$|[\s/\\?#&%{}*,]/.test(name);
}
