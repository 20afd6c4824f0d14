import { GROUP_MIGRATION } from "../errors.ts";
import { CONNECTION_OPTIONS, type ConnectionOptions, connectionDefaults } from "./connection.ts";
import {
  choice,
  FIELD,
  fixed,
  flag,
  number,
  type OptionList,
  type OptionProblem,
  type OptionTable,
  readOptions,
} from "./option.ts";

export const STRATEGIES = ["range", "roundrobin"] as const;
export type Strategy = (typeof STRATEGIES)[number];

/** Consumer settings from librdkafka options. */
export interface ConsumerOptions extends ConnectionOptions {
  reset?: "earliest" | "latest" | "error";
  readsCommitted: boolean;
  sessionTimeoutMs: number;
  heartbeatMs: number;
  /** How long a rebalance waits for its members. */
  rebalanceTimeoutMs: number;
  strategies: readonly Strategy[];
  minBytes: number;
  maxWaitMs: number;
  maxBytes: number;
  maxPartitionBytes: number;
  /** The prefetch limit in bytes. */
  queuedBytes: number;
  checksums: boolean;
}

const DEFAULT_PARTITION_BYTES = 1024 * 1024;
const partitionBytes = number<ConsumerOptions>(1, 1_000_000_000, "maxPartitionBytes");
const autoCommit = fixed<ConsumerOptions>("false", "offsets are committed when the target has accepted the messages");
/** A partition that joins a fetch waits for the previous request. */
const MAX_FETCH_WAIT_MS = 10_000;
const RESETS = {
  earliest: "earliest",
  smallest: "earliest",
  beginning: "earliest",
  latest: "latest",
  largest: "latest",
  end: "latest",
  error: "error",
} as const;

const CONSUMER_OPTIONS: OptionTable<ConsumerOptions> = {
  "auto.offset.reset": choice(RESETS, "reset"),
  "isolation.level": choice({ read_committed: true, read_uncommitted: false }, "readsCommitted"),
  "session.timeout.ms": number(1, 3_600_000, "sessionTimeoutMs"),
  "heartbeat.interval.ms": number(1, 3_600_000, "heartbeatMs"),
  "max.poll.interval.ms": number(1, 86_400_000, "rebalanceTimeoutMs"),
  "partition.assignment.strategy": {
    apply(value, options) {
      const words = value.split(",").map((word) => word.trim());
      const known = words.filter((word): word is Strategy => STRATEGIES.some((one) => one === word));
      if (words.includes("cooperative-sticky")) return `remove the option. ${GROUP_MIGRATION}`;
      if (known.length < words.length) return `${STRATEGIES.join(", ")} are supported`;
      options.strategies = known;
      return undefined;
    },
  },
  "fetch.min.bytes": number(0, 2_147_483_647, (options, value) => {
    options.minBytes = Math.max(1, value);
  }),
  "fetch.wait.max.ms": number(0, 300_000, (options, value) => {
    options.maxWaitMs = Math.min(MAX_FETCH_WAIT_MS, value);
  }),
  "fetch.max.bytes": number(0, 2_147_483_135, (options, value) => {
    options.maxBytes = Math.max(1, value);
  }),
  "max.partition.fetch.bytes": partitionBytes,
  "fetch.message.max.bytes": partitionBytes,
  "queued.max.messages.kbytes": number(1, 2_097_151, (options, value) => {
    options.queuedBytes = value * 1024;
  }),
  "check.crcs": flag("checksums"),
  "group.id": FIELD,

  // These would change which records are read, or commit them before they are written.
  "enable.auto.commit": autoCommit,
  "auto.commit.enable": autoCommit,
  "offset.store.method": fixed("broker", "offsets in files are not read; commit them to the group first"),
  "topic.blacklist": { rejected: "exclude the topics in the pattern of `topic`, as in ^(?!internal-)" },
};

export function consumerOptions(list: OptionList | null | undefined): {
  readonly options: ConsumerOptions;
  readonly problems: readonly OptionProblem[];
} {
  const options: ConsumerOptions = {
    ...connectionDefaults(),
    // New topics and partitions are discovered at this interval.
    metadataMaxAgeMs: 30_000,
    readsCommitted: true,
    sessionTimeoutMs: 45_000,
    heartbeatMs: 3000,
    rebalanceTimeoutMs: 300_000,
    strategies: STRATEGIES,
    minBytes: 1,
    maxWaitMs: 500,
    maxBytes: 16 * 1024 * 1024,
    maxPartitionBytes: DEFAULT_PARTITION_BYTES,
    queuedBytes: 16 * 1024 * 1024,
    checksums: false,
  };
  const problems = [...readOptions(list, [CONSUMER_OPTIONS, CONNECTION_OPTIONS], options)];
  if (options.heartbeatMs >= options.sessionTimeoutMs) {
    const message = `"heartbeat.interval.ms" (${options.heartbeatMs}) must be less than "session.timeout.ms" (${options.sessionTimeoutMs})`;
    problems.push({ index: (list ?? []).length - 1, level: "error", message });
  }
  return { options, problems };
}
