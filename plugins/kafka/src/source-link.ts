import { routeKey } from "@mqb/sdk";
import type { TopicLayout } from "./client/topic.ts";

/** What the kafka outputs of a route know about its kafka input. */
interface SourceLink {
  /** The partition count of each topic when the input first saw it. */
  readonly partitionCounts: Map<string, number>;
  /** An output needs the partition of each record. */
  needsPositions?: boolean;
  /** Describes the input's topic that `select` accepts. Resolves with `undefined` unless there is exactly one. */
  layoutOf?(select: (topic: string) => boolean): Promise<TopicLayout | undefined>;
}

export const SOURCE_LINK = routeKey<SourceLink>("@mqb/kafka source", () => ({ partitionCounts: new Map() }));
