import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { formatAddress, readTls } from "@mqb/net";
import { type ConnectContext, errors, onAbort, orAborted } from "@mqb/sdk";
import { type Config, isDynamic, parseUrl } from "./config.ts";
import { wire } from "./protocol.ts";

export const MAX_PARALLEL_CALLS = 64;
const { encode, decode } = wire.raw;

export interface CallOptions {
  readonly metadata?: grpc.Metadata;
  readonly timeoutMs?: number | null | undefined;
  /** Cancels the call. */
  readonly signal?: AbortSignal;
}

/** The options that clients and servers have in common. */
export function transportOptions(config: Config): grpc.ChannelOptions {
  const pingMs = config.http2_keepalive_interval_ms ?? (isDynamic(config) && !config.server_mode ? 360_000 : 30_000);
  return {
    "grpc.enable_channelz": 0,
    "grpc.max_receive_message_length": config.max_decoding_message_size,
    "grpc.max_send_message_length": config.max_encoding_message_size ?? -1,
    "grpc.keepalive_timeout_ms": config.http2_keepalive_timeout_ms,
    ...(pingMs > 0 && { "grpc.keepalive_time_ms": pingMs }),
  };
}

/** A connection that is established by the first call. Requests and responses are encoded messages. */
export class Channel {
  private readonly client: grpc.Client;
  private readonly connectTimeoutMs: number;
  private readonly target: string;

  static async create(config: Config, context: ConnectContext): Promise<Channel> {
    const { secure, ...address } = parseUrl(config);
    const place = { baseDir: context.baseDir, path: `${context.path}.tls`, role: "client" } as const;
    const tls = await readTls({ ...config.tls, required: secure }, place);
    const credentials = tls
      ? grpc.credentials.createFromSecureContext(tls.secureContext!, {
          checkServerIdentity: (_, certificate) => checkServerIdentity(address.host, certificate),
        })
      : grpc.credentials.createInsecure();
    const window = Math.max(config.initial_stream_window_size ?? 0, config.initial_connection_window_size ?? 0);
    const target = formatAddress(address);
    const client = new grpc.Client(`dns:${target}`, credentials, {
      ...transportOptions(config),
      // The route retries, and a new channel must not inherit the backoff of a failed one.
      "grpc.enable_retries": 0,
      "grpc.use_local_subchannel_pool": 1,
      "grpc.service_config_disable_resolution": 1,
      // The library would send an IP address as the TLS server name, which Node.js forbids.
      ...(tls && isIP(address.host) && { "grpc.ssl_target_name_override": "ip-address.invalid" }),
      ...(window > 0 && { "grpc-node.flow_control_window": window }),
    });
    return new Channel(client, config.connect_timeout_ms ?? config.timeout_ms ?? 10_000, `gRPC server ${target}`);
  }

  private constructor(client: grpc.Client, connectTimeoutMs: number, target: string) {
    this.client = client;
    this.connectTimeoutMs = connectTimeoutMs;
    this.target = target;
  }

  /** Waits for the result of connecting. After a failure it resolves too, because only a call reports the cause. */
  async connect(signal: AbortSignal): Promise<void> {
    const channel = this.client.getChannel();
    const deadline = Date.now() + this.connectTimeoutMs;
    for (;;) {
      const state = channel.getConnectivityState(true);
      if (state !== grpc.connectivityState.IDLE && state !== grpc.connectivityState.CONNECTING) return;
      const changed = new Promise((resolve) => channel.watchConnectivityState(state, deadline, resolve));
      if (await orAborted(changed, signal)) {
        throw errors.TIMEOUT({ target: this.target, reason: `no connection after ${this.connectTimeoutMs} ms` });
      }
    }
  }

  unary(path: string, request: Uint8Array, options: CallOptions): Promise<Buffer> {
    return this.oneResponse(options, (done) =>
      this.client.makeUnaryRequest(path, encode, decode, request, ...callArguments(options), done),
    );
  }

  clientStream(path: string, requests: readonly Uint8Array[], options: CallOptions): Promise<Buffer> {
    return this.oneResponse(options, (done) => {
      const call = this.client.makeClientStreamRequest(path, encode, decode, ...callArguments(options), done);
      for (const request of requests) call.write(request);
      return call.end();
    });
  }

  /** Sends all requests on a bidirectional stream. Returns the responses, including those that preceded an error. */
  exchange(path: string, requests: readonly Uint8Array[], options: CallOptions): Promise<Exchange> {
    return new Promise((resolve) => {
      const call = this.client.makeBidiStreamRequest(path, encode, decode, ...callArguments(options));
      const release = onAbort(options.signal, () => call.cancel());
      const responses: Buffer[] = [];
      call.on("data", (response: Buffer) => responses.push(response));
      onEnd(call, (error) => {
        release();
        resolve({ responses, error });
      });
      for (const request of requests) call.write(request);
      call.end();
    });
  }

  serverStream(path: string, request: Uint8Array, options: CallOptions): grpc.ClientReadableStream<Buffer> {
    return this.client.makeServerStreamRequest(path, encode, decode, request, ...callArguments(options));
  }

  close(): void {
    this.client.close();
  }

  private oneResponse(options: CallOptions, start: (done: grpc.requestCallback<Buffer>) => grpc.Call): Promise<Buffer> {
    let release: (() => void) | undefined;
    return new Promise<Buffer>((resolve, reject) => {
      const call = start((error, response) => (error ? reject(error) : resolve(response!)));
      release = onAbort(options.signal, () => call.cancel());
    }).finally(() => release?.());
  }
}

interface Exchange {
  readonly responses: readonly Buffer[];
  readonly error: grpc.ServiceError | undefined;
}

/** Calls `listener` after the last response was read. The `error` event alone can overtake buffered responses. */
export function onEnd(call: grpc.ClientReadableStream<Buffer>, listener: (error?: grpc.ServiceError) => void): void {
  let failure: grpc.ServiceError | undefined;
  call.on("error", (error: grpc.ServiceError) => (failure = error));
  call.on("end", () => listener(failure));
}

/** Runs one call per item, in order, with bounded concurrency. */
export async function inParallel<T>(
  items: readonly T[],
  call: (item: T, index: number) => Promise<void>,
): Promise<void> {
  const queue = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of queue) await call(item, index);
  };
  await Promise.all(Array.from({ length: Math.min(MAX_PARALLEL_CALLS, items.length) }, work));
}

/** @throws `INVALID_CONFIG` if a key or value is not valid in gRPC metadata. */
export function callMetadata(config: Config, target: string): grpc.Metadata {
  const metadata = new grpc.Metadata();
  const set = (key: string, value: string | Buffer): void => {
    try {
      metadata.set(key, value);
    } catch {
      // The library's error contains the value, which may be a secret.
      const hint = "keys use a-z, 0-9, _, - and .; text values are printable ASCII; only binary keys end in -bin";
      throw errors.INVALID_CONFIG({ target, reason: `the call metadata "${key}" is invalid` }, { hint });
    }
  };
  for (const [key, value] of Object.entries(config.metadata)) set(key, value);
  for (const [key, value] of Object.entries(config.binary_metadata)) set(key, Buffer.from(value));
  if (config.bearer_token) set("authorization", `Bearer ${config.bearer_token}`);
  if (config.api_key) set(config.api_key_name, config.api_key);
  return metadata;
}

function callArguments({ metadata, timeoutMs }: CallOptions): [grpc.Metadata, grpc.CallOptions] {
  return [metadata ?? new grpc.Metadata(), timeoutMs ? { deadline: Date.now() + timeoutMs } : {}];
}
