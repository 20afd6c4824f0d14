import { connect, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { type Address, formatAddress, type TlsConfig } from "@mqb/net";
import { describeError, errors, isMqbError, onAbort } from "@mqb/sdk";
import { connectFailure, type Peer } from "../classify.ts";
import {
  type ApiName,
  type ApiVersions,
  type Driver,
  type DriverConnection,
  type DriverRequest,
  patchRequestQueue,
  processFrame,
  SILENT_LOGGER,
  type SocketFactory,
} from "../driver/driver.ts";
import { kafkaErrors } from "../errors.ts";
import { FrameReader } from "./frame-reader.ts";
import type { ConnectionSettings } from "./settings.ts";

export interface BrokerOptions {
  readonly driver: Driver;
  readonly settings: ConnectionSettings;
  readonly tlsConfig?: TlsConfig | undefined;
  /** Maximum requests awaiting a response; further ones are queued in order. Default: unlimited. */
  readonly inFlight?: number;
}

/** A pre-encoded request. */
export interface RawRequest {
  readonly apiKey: number;
  readonly name: string;
  readonly version: number;
  readonly body: readonly Uint8Array[];
  /** Uses the flexible encoding (KIP-482), in which the request and response headers have tagged fields. */
  readonly flexible?: boolean;
  readonly responses?: boolean;
  /** Response timeout. The connection's request timeout is the default and the minimum. */
  readonly timeoutMs?: number;
}

const EMPTY = Buffer.alloc(0);
const KEEP_ALIVE_MS = 60_000;
/** How long `close` waits for buffered writes to reach the network. */
const CLOSE_FLUSH_MS = 1000;

/**
 * An authenticated connection to one broker. Responses arrive in order, so long polls such as fetches need their own
 * connection. When it is lost, all pending requests fail; it does not reconnect.
 */
export class BrokerConnection {
  readonly address: Address;
  readonly target: string;
  private readonly driver: Driver;
  private readonly connection: DriverConnection;
  private readonly peer: Peer;
  private readonly clientId: Buffer;
  private readonly writeTimeoutMs: number;
  private versions: ApiVersions = {};
  private socket: Socket | undefined;
  private socketError: Error | undefined;
  private failure: Error | undefined;
  private readonly lost: Promise<never>;
  private rejectLost: (error: Error) => void = () => {};

  private constructor(address: Address, options: BrokerOptions) {
    const { driver, settings } = options;
    this.driver = driver;
    this.address = address;
    this.target = formatAddress(address);
    this.peer = { target: this.target, tls: options.tlsConfig, mechanism: settings.sasl?.mechanism };
    this.clientId = Buffer.from(settings.clientId);
    this.writeTimeoutMs = settings.requestTimeoutMs;
    this.lost = new Promise((_, reject) => {
      this.rejectLost = reject;
    });
    this.lost.catch(() => {});
    const frames = new FrameReader((frame) => processFrame(this.connection, frame));
    this.connection = new driver.Connection({
      ...address,
      logger: SILENT_LOGGER,
      ssl: settings.tls ?? null,
      sasl: settings.sasl ? { ...settings.sasl } : null,
      clientId: settings.clientId,
      connectionTimeout: settings.connectTimeoutMs,
      requestTimeout: settings.requestTimeoutMs,
      maxInFlightRequests: options.inFlight ?? null,
      socketFactory: (socketOptions) => this.attach(openSocket(socketOptions, settings, frames), settings),
    });
    patchRequestQueue(this.connection.requestQueue);
  }

  /** Connects and authenticates. Rejects with a classified error; `signal` aborts the attempt. */
  static async open(address: Address, options: BrokerOptions, signal: AbortSignal): Promise<BrokerConnection> {
    const broker = new BrokerConnection(address, options);
    const removeListener = onAbort(signal, () => broker.close());
    try {
      if (signal.aborted) throw errors.CLOSED({ target: "the Kafka client" });
      await Promise.race([broker.connect(options.settings.sasl !== undefined), broker.lost]);
      return broker;
    } catch (error) {
      broker.close();
      throw connectFailure(broker.socketError ?? error, broker.peer);
    } finally {
      removeListener();
    }
  }

  get isLost(): boolean {
    return this.failure !== undefined;
  }

  /** Whether the broker supports a version of an API. */
  supports(apiKey: number, version: number): boolean {
    const range = this.versions[apiKey];
    return range !== undefined && range.minVersion <= version && version <= range.maxVersion;
  }

  /** Sends a kafkajs request and returns the decoded response. The caller checks its error codes. */
  async request<T>(name: ApiName, parameters: object, timeoutMs?: number): Promise<T> {
    const { driver } = this;
    const { request, response, requestTimeout } = driver.lookup(this.versions)(
      driver.apiKeys[name],
      driver.requests[name],
    )(parameters);
    await this.ready();
    return (await this.send(name, { request, response }, timeoutMs ?? requestTimeout)) as T;
  }

  /** Re-authenticates if the SASL session is expiring. Call it before `raw`, which writes synchronously. */
  ready(): Promise<void> | undefined {
    return this.peer.mechanism === undefined || this.connection.isAuthenticated()
      ? undefined
      : this.connection.authenticate().catch((error: unknown) => {
          this.fail(connectFailure(error, this.peer));
          this.socket?.destroy();
          throw this.failure;
        });
  }

  /**
   * Writes an encoded request synchronously and resolves with the response body. If no response is expected, resolves
   * with an empty buffer once the operating system has accepted the bytes.
   */
  async raw(request: RawRequest): Promise<Buffer> {
    if (this.failure) throw this.failure;
    const { apiKey, name, version, body, flexible = false, responses = true } = request;
    const correlationId = this.connection.nextCorrelationId();
    const head = this.head(request, correlationId, flexible);
    const { socket } = this;
    const flush = responses ? undefined : new WriteFlush(this.writeTimeoutMs);
    const responded = new Promise<{ readonly payload: Buffer | null }>((resolve, reject) => {
      this.connection.requestQueue.push({
        entry: { apiKey, apiName: name, apiVersion: version, correlationId, resolve, reject },
        expectResponse: responses,
        requestTimeout: request.timeoutMs ?? null,
        sendRequest: () => {
          socket!.cork();
          socket!.write(head);
          for (const part of body) socket!.write(part);
          if (flush) socket!.write(EMPTY, flush.onWritten);
          socket!.uncork();
        },
      });
    });
    try {
      const { payload } = await responded;
      await flush?.done;
      if (payload === null) return EMPTY;
      return flexible ? payload.subarray(1) : payload;
    } catch (error) {
      throw this.classifyFailure(error, name);
    } finally {
      flush?.end();
    }
  }

  /** Fails pending requests at once, and allows one second for buffered writes. Idempotent. */
  close(): void {
    this.fail(errors.CLOSED({ target: `the connection to Kafka at ${this.target}` }));
    const { socket } = this;
    if (!socket || socket.connecting || socket.writableLength === 0) {
      // kafkajs clears its connect timer, which keeps the process alive, only on an error.
      socket?.destroy(this.connection.isConnected() ? undefined : this.failure);
      return;
    }
    socket.end();
    const timer = setTimeout(() => socket.destroy(), CLOSE_FLUSH_MS);
    socket.once("close", () => clearTimeout(timer));
  }

  private async connect(withSasl: boolean): Promise<void> {
    await this.connection.connect();
    this.versions = await this.requestVersions();
    this.connection.setVersions(this.versions);
    const { apiKeys } = this.driver;
    this.connection.setSupportAuthenticationProtocol(this.supports(apiKeys.SaslAuthenticate, 0));
    if (withSasl) await this.connection.authenticate();
  }

  private async requestVersions(): Promise<ApiVersions> {
    const { requests } = this.driver;
    const { request, response } = requests.ApiVersions.protocol({ version: 0 })();
    const result = (await this.send("ApiVersions", { request, response }, undefined)) as {
      readonly apiVersions: readonly { apiKey: number; minVersion: number; maxVersion: number }[];
    };
    return Object.fromEntries(result.apiVersions.map((api) => [api.apiKey, api]));
  }

  private async send(
    name: string,
    call: {
      readonly request: DriverRequest;
      readonly response: { readonly decode: (bytes: Buffer) => Promise<unknown> };
    },
    timeoutMs: number | undefined,
  ): Promise<unknown> {
    if (this.failure) throw this.failure;
    let encodeError: unknown;
    const { encode } = call.request;
    const request = {
      ...call.request,
      encode: async () => {
        try {
          return await encode();
        } catch (error) {
          encodeError = error;
          throw error;
        }
      },
    };
    try {
      return await this.connection.send({
        request,
        response: { decode: call.response.decode, parse: (decoded) => decoded },
        requestTimeout: timeoutMs ?? null,
        logResponseError: false,
      });
    } catch (error) {
      // Nothing was sent, so the connection is still usable.
      if (encodeError !== undefined) throw encodeError;
      throw this.classifyFailure(error, name);
    }
  }

  private classifyFailure(error: unknown, request: string): Error {
    if (isMqbError(error)) return error;
    if (this.failure) return this.failure;
    const { name } = error as Error;
    // Callers must be able to distinguish failed authentication from a lost connection.
    if (name === "KafkaJSSASLAuthenticationError") return error as Error;
    // After a timeout, later responses cannot be matched to their requests.
    const failure = kafkaErrors.REQUEST_FAILED(
      { target: this.target, request, reason: describeError(this.socketError ?? error) },
      { cause: error },
    );
    if (name === "KafkaJSRequestTimeoutError" || error instanceof WriteTimeoutError) {
      this.fail(failure);
      this.socket?.destroy();
    }
    return failure;
  }

  private fail(error: Error): void {
    if (this.failure) return;
    this.failure = error;
    this.rejectLost(error);
    const { requestQueue } = this.connection;
    requestQueue.rejectAll(error);
    requestQueue.destroy();
  }

  private attach(socket: Socket, { socket: socketOptions }: ConnectionSettings): Socket {
    this.socket = socket;
    socket.setNoDelay(socketOptions.noDelay);
    socket.setKeepAlive(socketOptions.keepAlive, KEEP_ALIVE_MS);
    socket.on("error", (error) => {
      this.socketError ??= error;
    });
    socket.on("close", () => {
      const reason = this.socketError ? describeError(this.socketError) : "closed by the broker";
      this.fail(errors.CONNECTION_LOST({ target: `Kafka at ${this.target}`, reason }, { cause: this.socketError }));
    });
    return socket;
  }

  private head({ apiKey, version, body }: RawRequest, correlationId: number, flexible: boolean): Buffer {
    const head = Buffer.allocUnsafe(14 + this.clientId.length + (flexible ? 1 : 0));
    const size = body.reduce((sum, part) => sum + part.length, head.length - 4);
    head.writeInt32BE(size, 0);
    head.writeInt16BE(apiKey, 4);
    head.writeInt16BE(version, 6);
    head.writeInt32BE(correlationId, 8);
    head.writeInt16BE(this.clientId.length, 12);
    this.clientId.copy(head, 14);
    if (flexible) head[head.length - 1] = 0;
    return head;
  }
}

class WriteTimeoutError extends Error {}

/** Waits, with a timeout, until the operating system has accepted a write. */
class WriteFlush {
  readonly done: Promise<void>;
  readonly onWritten: (error?: Error | null) => void;
  private readonly timer: NodeJS.Timeout;

  constructor(timeoutMs: number) {
    let settle: { readonly resolve: () => void; readonly reject: (error: Error) => void };
    this.done = new Promise((resolve, reject) => {
      settle = { resolve, reject };
    });
    this.done.catch(() => {});
    this.onWritten = (error) => (error ? settle.reject(error) : settle.resolve());
    this.timer = setTimeout(
      () => settle.reject(new WriteTimeoutError(`it accepted no data for ${timeoutMs} ms`)),
      timeoutMs,
    );
  }

  end(): void {
    clearTimeout(this.timer);
  }
}

function openSocket(
  socketOptions: Parameters<SocketFactory>[0],
  settings: ConnectionSettings,
  onread: FrameReader,
): Socket {
  const { host, port, ssl, onConnect } = socketOptions;
  const { family } = settings.socket;
  if (!ssl) return connect({ host, port, family, onread }, onConnect);
  const servername = isIP(host) ? {} : { servername: host };
  return connectTls({ host, port, family, onread, ...servername, ...ssl } as unknown as ConnectionOptions, onConnect);
}
