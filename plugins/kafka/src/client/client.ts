import { type Address, formatAddress, type TlsConfig } from "@mqb/net";
import { AbortScope, type Clock, errors, kindOf, sleep } from "@mqb/sdk";
import { authorizationError, CODE, errorName, isNetworkFailure } from "../classify.ts";
import type { Driver } from "../driver/driver.ts";
import {
  METADATA,
  METADATA_WITH_IDS,
  type MetadataResponse,
  metadataRequest,
  parseMetadata,
} from "../wire/metadata.ts";
import { BrokerConnection } from "./broker.ts";
import type { ConnectionSettings } from "./settings.ts";

export interface TopicInfo {
  /** A protocol error code; 0 means success. */
  readonly error: number;
  /** The leader's node id by partition number, or -1 if there is none. */
  readonly leaders: readonly number[];
  /** Changes when the topic is recreated. Brokers before Kafka 2.8 and some compatible services have none. */
  readonly id?: string | undefined;
  readonly isInternal?: boolean;
  /** The replication factor. */
  readonly replicas?: number | undefined;
}

/** A coordinator is not available immediately after its first use or a cluster restart. */
const COORDINATOR_BACKOFF_MS = 200;
const COORDINATOR_ATTEMPTS = 50;
/** Delay before the next bootstrap address is tried in parallel. */
const BOOTSTRAP_STAGGER_MS = 250;
/** A cluster takes about 10 seconds to notice a dead broker (`broker.session.timeout.ms`). */
const FAILOVER_TIMEOUT_MS = 30_000;

export interface ClientOptions {
  readonly driver: Driver;
  readonly settings: ConnectionSettings;
  readonly tlsConfig?: TlsConfig | undefined;
  readonly clock: Clock;
}

/** Cluster metadata and broker connections. Connections are cached by broker and purpose, and replaced when lost. */
export class KafkaClient {
  readonly settings: ConnectionSettings;
  readonly clock: Clock;
  private readonly options: ClientOptions;
  private readonly closing = new AbortScope();
  private readonly connections = new Map<string, Promise<BrokerConnection>>();
  private brokers = new Map<number, Address>();
  private controllerId = -1;
  /** Known after the first metadata request. */
  clusterId: string | undefined;
  /** More than one broker was seen, so another one can take over from a failed one. */
  isCluster = false;
  private control: BrokerConnection | undefined;

  constructor(options: ClientOptions) {
    this.options = options;
    this.settings = options.settings;
    this.clock = options.clock;
  }

  get target(): string {
    return this.settings.brokers.map(formatAddress).join(",");
  }

  /** The number of live brokers in the latest metadata. */
  get brokerCount(): number {
    return this.brokers.size;
  }

  /** The current partition leaders of these topics, or of all topics if `names` is empty. */
  async topics(names: readonly string[]): Promise<ReadonlyMap<string, TopicInfo>> {
    const response = await this.withFailover(() => this.requestMetadata(names), this.closing.signal);
    this.brokers = new Map(response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]));
    this.isCluster ||= this.brokers.size > 1;
    this.controllerId = response.controllerId;
    this.clusterId = response.clusterId;
    return new Map(
      response.topicMetadata.map(({ topic, topicId, topicErrorCode, isInternal, partitionMetadata }) => {
        const leaders: number[] = new Array(partitionMetadata.length).fill(-1);
        for (const { partitionId, leader } of partitionMetadata) leaders[partitionId] = leader;
        const replicas = partitionMetadata[0]?.replicas.length;
        return [topic, { error: topicErrorCode, id: topicId, leaders, isInternal, replicas }];
      }),
    );
  }

  private async requestMetadata(names: readonly string[]): Promise<MetadataResponse> {
    const broker = await this.anyBroker();
    if (!broker.supports(METADATA, METADATA_WITH_IDS))
      return broker.request("Metadata", { topics: names, allowAutoTopicCreation: false });

    await broker.ready();
    const request = { apiKey: METADATA, name: "Metadata", version: METADATA_WITH_IDS, flexible: true };
    return parseMetadata(await broker.raw({ ...request, body: [metadataRequest(names)] }));
  }

  /**
   * Returns the connection to a broker for one purpose, such as `produce` or `fetch`. `inFlight` applies to a new
   * connection.
   */
  broker(nodeId: number, purpose: string, inFlight?: number): Promise<BrokerConnection> {
    const address = this.brokers.get(nodeId);
    if (!address)
      return Promise.reject(
        errors.CONNECT_FAILED({ target: `Kafka broker ${nodeId}`, reason: "it is not in the cluster metadata" }),
      );
    return this.connectionTo(address, `${purpose} ${formatAddress(address)}`, inFlight);
  }

  /** The controller, which creates topics. */
  async controller(): Promise<BrokerConnection> {
    if (!this.brokers.has(this.controllerId)) await this.topics([]);
    return this.broker(this.controllerId, "control");
  }

  /** The coordinator of a group or transactional id. */
  coordinator(type: "group" | "transaction", key: string, signal: AbortSignal): Promise<BrokerConnection> {
    return this.withFailover(() => this.findCoordinator(type, key, signal), signal);
  }

  /** Retries an idempotent operation while its broker is down and the rest of the cluster is reachable. */
  async withFailover<T>(operation: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const deadline = this.clock.monotonic() + FAILOVER_TIMEOUT_MS;
    for (;;) {
      try {
        return await operation();
      } catch (error) {
        if (!this.isCluster || !isNetworkFailure(error) || this.clock.monotonic() > deadline) throw error;
        if (!(await sleep(this.clock, COORDINATOR_BACKOFF_MS, signal))) throw error;
        await this.anyBroker();
      }
    }
  }

  private async findCoordinator(
    type: "group" | "transaction",
    key: string,
    signal: AbortSignal,
  ): Promise<BrokerConnection> {
    const coordinatorType = type === "group" ? 0 : 1;
    for (let attempt = 1; ; attempt++) {
      const broker = await this.anyBroker();
      const response = await broker.request<{
        readonly errorCode: number;
        readonly coordinator: { readonly nodeId: number; readonly host: string; readonly port: number };
      }>("GroupCoordinator", { groupId: key, coordinatorType });
      if (response.errorCode === 0) {
        const { host, port } = response.coordinator;
        return this.connectionTo({ host, port }, `${type} ${formatAddress({ host, port })}`);
      }
      const resource = `the ${type === "group" ? "consumer group" : "transactional id"} "${key}"`;
      const rejected = authorizationError(response.errorCode, resource);
      if (rejected) throw rejected;
      const retriable = [CODE.COORDINATOR_NOT_AVAILABLE, CODE.COORDINATOR_LOAD_IN_PROGRESS] as number[];
      const error = errors.UNAVAILABLE({
        target: `the coordinator of ${resource}`,
        reason: errorName(response.errorCode),
      });
      if (attempt >= COORDINATOR_ATTEMPTS || !retriable.includes(response.errorCode)) throw error;
      if (!(await sleep(this.clock, COORDINATOR_BACKOFF_MS, signal))) throw error;
    }
  }

  /** A connection to the first broker that responds. Attempts overlap, so an unresponsive address delays only briefly. */
  async anyBroker(): Promise<BrokerConnection> {
    if (this.control && !this.control.isLost) return this.control;
    const { brokers } = this.settings;
    const known = [...this.brokers.values()].filter(
      (address) => !brokers.some((other) => isSameAddress(address, other)),
    );
    const attempts: Promise<BrokerConnection>[] = [];
    const done = new AbortController();
    try {
      for (const address of [...brokers, ...known]) {
        attempts.push(this.connectionTo(address, `control ${formatAddress(address)}`));
        const connected = Promise.any(attempts).catch(() => false);
        const result = await Promise.race([connected, sleep(this.clock, BOOTSTRAP_STAGGER_MS, done.signal)]);
        if (typeof result !== "boolean") break;
      }
      return (this.control = await Promise.any(attempts));
    } catch (failure) {
      const failures = (failure as AggregateError).errors;
      // A rejected login explains more than an unreachable address.
      throw failures.find((error) => kindOf(error, "connection") === "config") ?? failures.at(-1);
    } finally {
      done.abort();
    }
  }

  /** Closes all connections. Idempotent. */
  close(): void {
    this.closing.abort();
    for (const connection of this.connections.values())
      connection.then(
        (open) => open.close(),
        () => {},
      );
    this.connections.clear();
  }

  private async connectionTo(address: Address, key: string, inFlight?: number): Promise<BrokerConnection> {
    const cached = this.connections.get(key);
    if (cached) {
      const connection = await cached;
      if (!connection.isLost) return connection;
      if (this.connections.get(key) !== cached) return this.connectionTo(address, key, inFlight);
    }
    if (this.closing.signal.aborted) throw errors.CLOSED({ target: "the Kafka client" });
    const { driver, settings, tlsConfig } = this.options;
    const options = { driver, settings, tlsConfig, ...(inFlight === undefined ? {} : { inFlight }) };
    const opening = BrokerConnection.open(address, options, this.closing.signal);
    this.connections.set(key, opening);
    opening.catch(() => {
      if (this.connections.get(key) === opening) this.connections.delete(key);
    });
    return opening;
  }
}

function isSameAddress(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port;
}
