import type { Socket } from "node:net";

/** The kafkajs internals that this package uses: connections with SASL, and versioned requests. */
export interface Driver {
  readonly Connection: new (options: DriverConnectionOptions) => DriverConnection;
  readonly requests: Readonly<Record<ApiName, RequestDefinition>>;
  readonly apiKeys: Readonly<Record<ApiName, number>>;
  /** Selects the newest version that kafkajs and the broker support. Throws if there is none. */
  readonly lookup: (versions: ApiVersions) => (apiKey: number, definition: RequestDefinition) => RequestFactory;
}

export type ApiName =
  | "ApiVersions"
  | "Metadata"
  | "GroupCoordinator"
  | "JoinGroup"
  | "SyncGroup"
  | "Heartbeat"
  | "LeaveGroup"
  | "DescribeGroups"
  | "OffsetCommit"
  | "OffsetFetch"
  | "ListOffsets"
  | "CreateTopics"
  | "DescribeConfigs"
  | "InitProducerId"
  | "AddPartitionsToTxn"
  | "AddOffsetsToTxn"
  | "EndTxn"
  | "SaslAuthenticate";

export type ApiVersions = Readonly<
  Record<number, { readonly minVersion: number; readonly maxVersion: number } | undefined>
>;

export interface RequestDefinition {
  readonly versions: readonly string[];
  readonly protocol: (version: { readonly version: number }) => RequestFactory;
}

export interface DriverRequest {
  readonly apiKey: number;
  readonly apiName: string;
  readonly apiVersion: number;
  readonly encode: () => unknown;
}

export type RequestFactory = (parameters?: object) => {
  readonly request: DriverRequest;
  readonly response: { readonly decode: (bytes: Buffer) => Promise<unknown> };
  readonly requestTimeout?: number;
};

export type SocketFactory = (options: {
  readonly host: string;
  readonly port: number;
  readonly ssl: object | null;
  readonly onConnect: () => void;
}) => Socket;

export interface DriverConnectionOptions {
  readonly host: string;
  readonly port: number;
  readonly logger: unknown;
  readonly socketFactory: SocketFactory;
  readonly ssl: object | null;
  readonly sasl: object | null;
  readonly clientId: string;
  readonly connectionTimeout: number;
  readonly requestTimeout: number;
  readonly maxInFlightRequests: number | null;
}

export interface DriverConnection {
  readonly socket?: Socket;
  readonly requestQueue: RequestQueue;
  /** The received bytes that are not yet a whole response. */
  chunks: Buffer[];
  processData(bytes: Buffer): void;
  connect(): Promise<boolean>;
  isConnected(): boolean;
  isAuthenticated(): boolean;
  setVersions(versions: ApiVersions): void;
  setSupportAuthenticationProtocol(isSupported: boolean): void;
  authenticate(): Promise<void>;
  nextCorrelationId(): number;
  send(call: {
    readonly request: object;
    readonly response: {
      readonly decode: (bytes: Buffer) => Promise<unknown>;
      readonly parse: (decoded: unknown) => unknown;
    };
    readonly requestTimeout: number | null;
    readonly logResponseError: boolean;
  }): Promise<unknown>;
}

/** A request awaiting its response. */
interface SentRequest {
  sentAt: number | null;
  readonly requestTimeout: number;
  timeoutRequest(): void;
}

export interface RequestQueue {
  throttledUntil: number;
  throttleCheckTimeoutId: NodeJS.Timeout | null;
  requestTimeoutIntervalId: NodeJS.Timeout | null;
  readonly requestTimeout: number;
  readonly maxInFlightRequests: number | null;
  readonly pending: readonly unknown[];
  readonly inflight: ReadonlyMap<number, SentRequest>;
  maybeThrottle: (ms: number | null) => void;
  canSendSocketRequestImmediately: () => boolean;
  sendSocketRequest: (request: SentRequest) => void;
  scheduleRequestTimeoutCheck: () => void;
  scheduleCheckPendingRequests: () => void;
  readonly isConnected: () => boolean;
  checkPendingRequests(): void;
  rejectAll(error: Error): void;
  destroy(): void;
  push(request: {
    readonly entry: {
      readonly apiKey: number;
      readonly apiName: string;
      readonly apiVersion: number;
      readonly correlationId: number;
      readonly resolve: (response: { readonly payload: Buffer }) => void;
      readonly reject: (error: Error) => void;
    };
    readonly expectResponse: boolean;
    readonly requestTimeout: number | null;
    readonly sendRequest: () => void;
  }): void;
}

const MIN_DELAY_MS = 10;
const MAX_POLL_INTERVAL_MS = 100;

/** Loads kafkajs when an endpoint opens. */
export async function loadDriver(): Promise<Driver> {
  const [connection, requests, keys] = await Promise.all([
    import("kafkajs/src/network/connection.js"),
    import("kafkajs/src/protocol/requests/index.js"),
    import("kafkajs/src/protocol/requests/apiKeys.js"),
  ]);
  const protocol = requests.default as Pick<Driver, "requests" | "lookup">;
  return {
    Connection: connection.default as Driver["Connection"],
    requests: protocol.requests,
    lookup: protocol.lookup,
    apiKeys: keys.default as Driver["apiKeys"],
  };
}

/**
 * Fixes two bugs in the request queue of kafkajs 2.2.4. After a request was throttled, it rearms a timer with a
 * negative delay forever, which costs a tenth of a core per idle connection. It also measures timeouts and throttling
 * with the wall clock, so adjusting the clock breaks both.
 */
export function patchRequestQueue(queue: RequestQueue): void {
  const { sendSocketRequest } = queue;
  const now = (): number => performance.now();
  queue.throttledUntil = Number.NEGATIVE_INFINITY;
  queue.maybeThrottle = (ms) => {
    if (ms !== null && ms > 0) queue.throttledUntil = Math.max(queue.throttledUntil, now() + ms);
  };
  queue.canSendSocketRequestImmediately = () => {
    const { maxInFlightRequests: max } = queue;
    return (max === null || queue.inflight.size < max) && queue.throttledUntil <= now();
  };
  queue.scheduleCheckPendingRequests = () => {
    if (queue.throttleCheckTimeoutId || queue.pending.length === 0) return;
    const delay = Math.max(queue.throttledUntil - now(), MIN_DELAY_MS);
    queue.throttleCheckTimeoutId = setTimeout(() => {
      queue.throttleCheckTimeoutId = null;
      queue.checkPendingRequests();
    }, delay);
  };
  queue.sendSocketRequest = (request) => {
    sendSocketRequest.call(queue, request);
    request.sentAt = now();
  };
  queue.scheduleRequestTimeoutCheck = () => {
    queue.destroy();
    const checkTimeouts = (): void => {
      for (const request of [...queue.inflight.values()])
        if (now() - request.sentAt! > request.requestTimeout) request.timeoutRequest();
      if (!queue.isConnected()) queue.destroy();
    };
    queue.requestTimeoutIntervalId = setInterval(checkTimeouts, Math.min(queue.requestTimeout, MAX_POLL_INTERVAL_MS));
  };
}

/** Passes a whole response to kafkajs. Clearing `chunks` keeps it from copying the response to join it with an empty remainder. */
export function processFrame(connection: DriverConnection, frame: Buffer): void {
  connection.chunks = [];
  connection.processData(frame);
}

const silent = (): void => {};

/** Failures are reported as endpoint errors instead of through kafkajs's logger. */
export const SILENT_LOGGER = {
  namespace: (): unknown => SILENT_LOGGER,
  info: silent,
  error: silent,
  warn: silent,
  debug: silent,
};
