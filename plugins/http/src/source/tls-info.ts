import type { TLSSocket } from "node:tls";
import type { Request } from "@mqb/net/http-listener";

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
