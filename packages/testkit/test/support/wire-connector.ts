import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import {
  API_VERSION,
  batchOf,
  type Consumer,
  defineEndpoint,
  definePlugin,
  type Delivery,
  type Message,
  MqbError,
  type OpenContext,
  type Plugin,
  type Publisher,
  type Shared,
} from "@mqb/core/plugin";
import type { ProbeResult } from "../../src/connector/sdk-members.ts";
import { ANY_CONFIG } from "../../src/index.ts";
import { fromWire, type Request, type Response, toWire } from "./wire-server.ts";

export interface WireConfig {
  readonly topic: string;
  readonly host: string;
  readonly port: number;
  /** The heartbeat interval. Twice this time without a response counts as a lost connection. Default: none. */
  readonly heartbeatMs?: number;
}

export interface WireFault {
  readonly consumer?: (inner: Consumer, config: WireConfig, context: OpenContext) => Consumer;
  readonly publisher?: (inner: Publisher, config: WireConfig, context: OpenContext) => Publisher;
  /** Creates the error for a lost connection. */
  readonly connectionError?: (reason: string) => Error;
  /** Every sink has a connection of its own. */
  readonly sharesNothing?: boolean;
  /** A fixed probe result. */
  readonly probe?: (config: WireConfig) => Promise<readonly ProbeResult[]>;
}

type Body<R = Request> = R extends Request ? Omit<R, "n" | "topic"> : never;

/** A correct connector to a `WireServer`. */
export function wirePlugin(fault: WireFault = {}): Plugin {
  const connectionError =
    fault.connectionError ??
    ((reason) => new MqbError("MQB_WIRE_CONNECTION_LOST", "connection", `connection lost: ${reason}`));
  const sinkConnection = async (config: WireConfig, context: OpenContext): Promise<Shared<Connection>> => {
    if (fault.sharesNothing) {
      const own = await Connection.open(config, connectionError);
      return { value: own, release: async () => own.close() };
    }
    const key = `wire ${config.host}:${config.port} ${config.topic}`;
    return context.share(
      key,
      () => Connection.open(config, connectionError),
      async (one) => one.close(),
    );
  };
  const wire = defineEndpoint<WireConfig>({
    description: "A TCP broker for tests.",
    schema: ANY_CONFIG as never,
    input: {
      capabilities: () => ({
        redelivery: "durable",
        orderedCommit: false,
        replies: false,
        stableIds: true,
        positions: "none",
        bounded: false,
      }),
      async open(config, context) {
        const consumer = new WireConsumer(await Connection.open(config, connectionError), config);
        return fault.consumer?.(consumer, config, context) ?? consumer;
      },
    },
    output: {
      capabilities: () => ({ confirms: true, replies: false, ordered: false, idempotent: false }),
      async open(config, context) {
        const publisher = new WirePublisher(await sinkConnection(config, context), config);
        return fault.publisher?.(publisher, config, context) ?? publisher;
      },
    },
    commands: {
      async probe(config: WireConfig) {
        if (fault.probe) return fault.probe(config);
        try {
          const connection = await Connection.open(config, connectionError);
          connection.close();
          return [{ check: "reachable", ok: true, detail: "the server responds" }];
        } catch (error) {
          return [{ check: "reachable", ok: false, detail: (error as Error).message }];
        }
      },
    },
  });
  return definePlugin({ name: "reference", apiVersion: API_VERSION, endpoints: { wire } });
}

class Connection {
  private readonly socket: Socket;
  private readonly topic: string;
  private readonly connectionError: (reason: string) => Error;
  private readonly pending = new Map<number, { resolve(response: Response): void; reject(error: Error): void }>();
  private lastRequestId = 0;
  private failure: Error | undefined;
  private heartbeat: NodeJS.Timeout | undefined;

  private constructor(socket: Socket, { topic, heartbeatMs }: WireConfig, connectionError: (reason: string) => Error) {
    this.socket = socket;
    this.topic = topic;
    if (heartbeatMs !== undefined) this.startHeartbeat(heartbeatMs);
    this.connectionError = connectionError;
    socket.on("error", (error) => this.fail(error.message));
    socket.on("close", () => this.fail("closed"));
    const lines = createInterface({ input: socket });
    // The socket's reader reports the same error.
    lines.on("error", () => {});
    lines.on("line", (line) => {
      const response = JSON.parse(line) as Response;
      this.pending.get(response.n)?.resolve(response);
      this.pending.delete(response.n);
    });
  }

  static open(config: WireConfig, connectionError: (reason: string) => Error): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: config.host, port: config.port });
      socket.once("error", (error) => reject(connectionError(error.message)));
      socket.once("connect", () => resolve(new Connection(socket, config, connectionError)));
    });
  }

  get isOpen(): boolean {
    return this.failure === undefined;
  }

  request(body: Body): Promise<Response> {
    if (this.failure) return Promise.reject(this.failure);
    const n = ++this.lastRequestId;
    return new Promise((resolve, reject) => {
      this.pending.set(n, { resolve, reject });
      this.socket.write(`${JSON.stringify({ ...body, n, topic: this.topic })}\n`);
    });
  }

  close(): void {
    this.fail("closed by this side");
    this.socket.destroy();
  }

  private startHeartbeat(intervalMs: number): void {
    let responded = true;
    this.heartbeat = setInterval(() => {
      if (!responded) {
        this.fail("heartbeat timeout");
        this.socket.destroy();
        return;
      }
      responded = false;
      this.request({ op: "put", messages: [] }).then(
        () => (responded = true),
        () => {},
      );
    }, intervalMs);
  }

  private fail(reason: string): void {
    clearInterval(this.heartbeat);
    this.failure ??= this.connectionError(reason);
    for (const { reject } of this.pending.values()) reject(this.failure);
    this.pending.clear();
  }
}

class WireConsumer implements Consumer {
  private readonly connection: Connection;
  private readonly config: WireConfig;
  /** Messages that arrived after their `receive` was aborted. */
  private readonly prefetched: (readonly [number, Message])[] = [];
  private taking: Promise<void> | undefined;

  constructor(connection: Connection, config: WireConfig) {
    this.connection = connection;
    this.config = config;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.prefetched.length === 0 && !signal.aborted) {
      this.taking ??= this.take(max);
      await orAborted(this.taking, signal);
    }
    const tagged = signal.aborted ? [] : this.prefetched.splice(0, max);
    return {
      batch: batchOf(tagged.map(([, message]) => message)),
      commit: async (dispositions) => {
        const acked: number[] = [];
        const nacked: number[] = [];
        for (const [i, [tag]] of tagged.entries()) (dispositions?.[i]?.type === "nack" ? nacked : acked).push(tag);
        if (tagged.length > 0) await this.connection.request({ op: "settle", acked, nacked });
      },
    };
  }

  async close(): Promise<void> {
    this.connection.close();
  }

  status() {
    return { healthy: this.connection.isOpen, target: this.config.topic };
  }

  private async take(max: number): Promise<void> {
    try {
      const { taken } = await this.connection.request({ op: "take", max });
      this.prefetched.push(...taken!.map(([tag, message]) => [tag, fromWire(message)] as const));
    } finally {
      this.taking = undefined;
    }
  }
}

class WirePublisher implements Publisher {
  private readonly connection: Connection;
  private readonly shared: Shared<Connection>;
  private readonly config: WireConfig;

  constructor(shared: Shared<Connection>, config: WireConfig) {
    this.connection = shared.value;
    this.shared = shared;
    this.config = config;
  }

  async send(batch: Iterable<Message>, signal: AbortSignal): Promise<undefined> {
    const messages = Array.from(batch, toWire);
    if (messages.length === 0) return;
    await orAborted(this.connection.request({ op: "put", messages }), signal);
    signal.throwIfAborted();
  }

  async close(): Promise<void> {
    await this.shared.release();
  }

  status() {
    return { healthy: this.connection.isOpen, target: this.config.topic };
  }
}

/** Waits for the promise, or until the signal aborts. */
async function orAborted(promise: Promise<unknown>, signal: AbortSignal): Promise<void> {
  let stop!: () => void;
  const aborted = new Promise<void>((resolve) => {
    stop = resolve;
  });
  signal.addEventListener("abort", stop, { once: true });
  try {
    await Promise.race([promise, aborted]);
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
