import { type MessageBatch, routeKey } from "@mqb/sdk";
import type { CommittedOffset } from "./source/group.ts";

/** Offsets to commit in a transaction. `onCommitted` is called after the commit. */
export interface TransactionOffsets {
  readonly offsets: readonly CommittedOffset[];
  onCommitted(): void;
}

/** What a transaction needs from the route's input: offsets and the group membership. */
export interface TransactionSource {
  readonly groupId: string;
  readonly memberId: string;
  readonly generation: number;
  readonly clusterId: string | undefined;
  /**
   * Returns the offsets that follow a batch, plus those settled outside a transaction. Throws if a partition was
   * revoked, because the batch's output must not become visible.
   */
  positionsOf(batch: MessageBatch): TransactionOffsets;
  /** Returns the offsets of filtered messages that no transaction has committed. */
  settledPositions(): TransactionOffsets;
}

/** The route's output, which commits all offsets of the input. */
export interface TransactionSink {
  /** Commits the settled offsets in a separate transaction. */
  commitPositions(): Promise<void>;
}

/** Connects a route's kafka input to its transactional output, which opens first and closes last. */
export interface TransactionLink {
  source: TransactionSource | undefined;
  sink: TransactionSink | undefined;
}

export const TRANSACTION_LINK = routeKey<TransactionLink>("@mqb/kafka transactions", () => ({
  source: undefined,
  sink: undefined,
}));
