import type { IncomingMessage } from "node:http";
import { formatAddress } from "@mqb/net";
import { pathOf } from "@mqb/net/http-listener";
import { hashId, idFromText, type MessageId, type Metadata } from "@mqb/sdk";
import { frameMetadata } from "./convert.ts";

const CREDENTIAL_HEADER =
  /^(?:authorization|proxy-authorization|cookie|set-cookie|x-api-key|api-key|x-csrf-token|x-xsrf-token)$|session|auth-token|access-token|secret|password/;

/** The metadata and ids that a client's handshake provides for its messages. */
export class Handshake {
  readonly metadata: (binary: boolean) => Metadata;
  private readonly id: string | undefined;
  private received = 0;

  constructor({ url = "/", socket, headers }: IncomingMessage, idHeader: string) {
    const host = (socket.remoteAddress ?? "").replace(/^::ffff:(?=\d+\.)/, "");
    const entries: [string, string][] = [
      ["ws_path", pathOf(url)],
      ["ws_peer_addr", formatAddress({ host, port: socket.remotePort ?? 0 })],
    ];
    for (const [name, value] of Object.entries(headers)) {
      if (value === undefined || CREDENTIAL_HEADER.test(name)) continue;
      entries.push([`ws_header.${name}`, Array.isArray(value) ? value.join(", ") : value]);
    }
    this.metadata = frameMetadata(entries);
    const id = headers[idHeader.toLowerCase()];
    this.id = typeof id === "string" && id !== "" ? id : undefined;
  }

  /** The header applies to the whole connection, so messages after the first get distinct ids derived from it. */
  nextId(): MessageId | undefined {
    if (this.id === undefined) return undefined;
    this.received += 1;
    return this.received === 1 ? idFromText(this.id) : hashId(`${this.id}#${this.received}`);
  }
}
