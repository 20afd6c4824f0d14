import type { TLSSocket } from "node:tls";
import type { Codings } from "@mqb/codecs/content-encoding";
import type { MemoryBudget } from "@mqb/net/unstable";
import type { Request } from "@mqb/net/http-listener";
import type { Clock, Message } from "@mqb/sdk";
import type { DroppedHeaders } from "../wire/headers.ts";
import type { Responder } from "./responder.ts";
import type { SourceSettings } from "./settings.ts";

/** State shared by all requests of one source. */
export interface SourceContext {
  readonly settings: SourceSettings;
  readonly budget: MemoryBudget;
  readonly codings: Codings;
  readonly responder: Responder;
  readonly clock: Clock;
  readonly tls: TlsInfoCache;
  readonly dropped: DroppedHeaders;
  /** Whether the route was told to stop. */
  readonly isStopping: () => boolean;
  /** Saves requests that were acknowledged with 202, but that the route will not read, as dead letters. */
  readonly settleUnread: (messages: readonly Message[], target: string) => Promise<void>;
  /** Reports why the signature of a request was rejected. */
  readonly unverified: (problem: string) => void;
}

export interface TlsInfo {
  readonly cipher: string;
  readonly protocol: string;
}

/** Caches the cipher and protocol per connection, because a closed socket no longer reports them. */
export class TlsInfoCache {
  private readonly cache = new WeakMap<object, TlsInfo>();

  of(request: Request): TlsInfo | undefined {
    const socket = request.socket as Partial<TLSSocket> | undefined;
    if (socket?.encrypted !== true || !socket.getCipher || !socket.getProtocol) return undefined;
    const owner = "stream" in request ? (request.stream.session ?? socket) : socket;
    let info = this.cache.get(owner);
    if (!info) {
      const cipher = (socket.getCipher() as { standardName?: string } | null)?.standardName ?? "";
      info = { cipher, protocol: socket.getProtocol() ?? "" };
      this.cache.set(owner, info);
    }
    return info;
  }
}
