import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { sleep, systemClock } from "@mqb/core/plugin";
import { freePort } from "./free-port.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Link {
  readonly client: Socket;
  readonly server: Socket;
  /** Nothing is forwarded, as if one peer had lost power. */
  abandoned: boolean;
}

export interface FaultProxyOptions {
  /**
   * Rewrites server bytes without changing their length, for protocols in which a server advertises its own address.
   * Called with arbitrary chunks.
   */
  readonly rewrite?: (bytes: Buffer, proxy: Address) => Buffer;
}

const SLICES_PER_SECOND = 20;

/** A loopback TCP proxy that injects network faults. Point the client at its `address` instead of the server's. */
export class FaultProxy implements AsyncDisposable {
  /** The total number of accepted connections. */
  accepted = 0;
  /** Bytes forwarded so far. */
  bytesToClient = 0;
  bytesToServer = 0;
  readonly target: Address;
  private readonly links = new Set<Link>();
  /** Abandoned connections that the client has closed. */
  private readonly halfClosed = new Set<Link>();
  private listener: Server | undefined;
  private readonly port: number;
  private resetNew = false;
  private abandonNew = false;
  private rate: number | undefined;
  private stalled: Promise<void> | undefined;
  private onResume: (() => void) | undefined;
  private readonly closing = new AbortController();

  private readonly options: FaultProxyOptions;

  private constructor(target: Address, port: number, options: FaultProxyOptions) {
    this.target = target;
    this.port = port;
    this.options = options;
  }

  /** Starts a proxy to `target`, on a free port. */
  static async to(target: Address, options: FaultProxyOptions = {}): Promise<FaultProxy> {
    const proxy = new FaultProxy(target, await freePort(), options);
    await proxy.listen();
    return proxy;
  }

  get address(): Address {
    return { host: "127.0.0.1", port: this.port };
  }

  /** Connections that are open now. */
  get connections(): number {
    return this.links.size;
  }

  /** Resets all open connections. New ones are still accepted. */
  disconnect(): void {
    for (const { client, server } of [...this.links, ...this.halfClosed]) {
      client.resetAndDestroy();
      server.destroy();
    }
  }

  /** Stops reading and forwarding in both directions. Connections stay open. */
  stall(): void {
    this.stalled ??= new Promise((resolve) => {
      this.onResume = resolve;
    });
  }

  resume(): void {
    this.onResume?.();
    this.stalled = undefined;
  }

  /**
   * Makes all open connections silent: they stay open, data is discarded, and the client is never notified, even if the
   * server disconnects. New connections work, unless `includingNew` silences them too until `accept` is called.
   */
  abandon({ includingNew = false } = {}): void {
    this.abandonNew = includingNew;
    for (const link of this.links) link.abandoned = true;
  }

  /** Refuses new connections, or resets them immediately after accepting them. */
  async refuse(how: "refused" | "reset" = "refused"): Promise<void> {
    this.resetNew = how === "reset";
    if (how === "reset") return;
    this.listener?.close();
    this.listener = undefined;
  }

  /** Accepts connections again, on the same port. */
  async accept(): Promise<void> {
    this.resetNew = false;
    this.abandonNew = false;
    if (!this.listener) await this.listen();
  }

  /** Sends FIN to every client. Data from the clients is still forwarded. */
  halfClose(): void {
    for (const { client } of this.links) client.end();
  }

  /** Limits each connection to this rate per direction; `undefined` removes the limit. */
  slow(bytesPerSecond: number | undefined): void {
    this.rate = bytesPerSecond;
  }

  /** Stops listening and resets open connections. */
  async close(): Promise<void> {
    this.closing.abort();
    await this.refuse();
    this.resume();
    this.disconnect();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async listen(): Promise<void> {
    const listener = createServer({ allowHalfOpen: true }, (client) => this.link(client));
    listener.listen(this.port, "127.0.0.1");
    await once(listener, "listening");
    this.listener = listener;
  }

  private link(client: Socket): void {
    if (this.resetNew) {
      client.resetAndDestroy();
      return;
    }
    this.accepted++;
    const server = connect({ ...this.target, allowHalfOpen: true });
    const link: Link = { client, server, abandoned: this.abandonNew };
    this.links.add(link);
    const drop = (): void => {
      this.links.delete(link);
      this.halfClosed.delete(link);
      client.destroy();
      server.destroy();
    };
    // An error on one side resets the other.
    client.on("error", drop);
    server.on("error", () => link.abandoned || client.resetAndDestroy());
    client.on("close", drop);
    server.on("close", () => link.abandoned || drop());
    void this.forward(link, client, server, (bytes) => {
      this.bytesToServer += bytes;
    });
    void this.forward(link, server, client, (bytes) => {
      this.bytesToClient += bytes;
    });
  }

  private async forward(link: Link, from: Socket, to: Socket, count: (bytes: number) => void): Promise<void> {
    const { rewrite } = this.options;
    try {
      for await (const received of from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        const chunk = rewrite && from === link.server ? rewrite(received, this.address) : received;
        for (let at = 0; at < chunk.length; ) {
          await this.stalled;
          // Discard the data so that the writer does not notice through a full buffer.
          if (link.abandoned) break;
          const rate = this.rate;
          const slice = chunk.subarray(at, rate ? at + Math.max(1, Math.floor(rate / SLICES_PER_SECOND)) : undefined);
          at += slice.length;
          count(slice.length);
          if (!to.write(slice)) await once(to, "drain");
          if (rate) await sleep(systemClock, (slice.length / rate) * 1000, this.closing.signal);
        }
      }
      await this.stalled;
      if (!link.abandoned) return void to.end();
      // The server releases what it held for the client, which gets no reply to its FIN.
      link.server.destroy();
      if (from === link.client && this.links.delete(link)) this.halfClosed.add(link);
    } catch {
      // The sockets' own error handlers have ended the link.
    }
  }
}
