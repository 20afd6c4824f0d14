import { connect, createServer, type Server, type Socket } from "node:net";
import { CompactReader } from "../src/wire/compact.ts";
import type { Address } from "./server.ts";

const METADATA = 3;
const FIND_COORDINATOR = 10;

/** API keys. */
export const API = {
  PRODUCE: 0,
  FETCH: 1,
  OFFSET_COMMIT: 8,
  OFFSET_FETCH: 9,
  JOIN_GROUP: 11,
  HEARTBEAT: 12,
  LEAVE_GROUP: 13,
  SYNC_GROUP: 14,
  INIT_PRODUCER_ID: 22,
  ADD_PARTITIONS_TO_TXN: 24,
  ADD_OFFSETS_TO_TXN: 25,
  END_TXN: 26,
  TXN_OFFSET_COMMIT: 28,
} as const;

/** How a response is lost: the connection stalls or is closed. */
export type Swallowing = "silent" | "cut";

/**
 * A proxy that rewrites the broker's advertised address, so that all of a client's connections pass through it. It
 * counts requests and can drop responses.
 */
export class AdvertisingProxy {
  readonly address: Address;
  /** Request counts by API key. */
  readonly asked = new Map<number, number>();
  private readonly swallowed = new Map<number, { left: number; readonly how: Swallowing }>();
  /** Called before a request is forwarded. */
  onRequest: ((api: number) => void) | undefined;
  private port: number;
  private readonly server: Server;

  private constructor(server: Server, address: Address) {
    this.server = server;
    this.address = address;
    this.port = address.port;
  }

  static async to(broker: Address): Promise<AdvertisingProxy> {
    const server = createServer((client) => made.join(client, connect(broker)));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    server.unref();
    const made = new AdvertisingProxy(server, { host: "127.0.0.1", port: (server.address() as { port: number }).port });
    return made;
  }

  /** Sets the advertised port. */
  advertise(port: number): void {
    this.port = port;
  }

  /** Forwards the next `count` requests of an API but drops their responses. */
  swallow(api: number, count: number, how: Swallowing): void {
    this.swallowed.set(api, { left: count, how });
  }

  /** How many responses of an API remain to be dropped. */
  leftToSwallow(api: number): number {
    return this.swallowed.get(api)?.left ?? 0;
  }

  close(): void {
    this.server.close();
  }

  private join(client: Socket, broker: Socket): void {
    const asked = new Map<number, { readonly api: number; readonly version: number }>();
    const requests = frames((frame) => {
      const api = frame.readInt16BE(4);
      asked.set(frame.readInt32BE(8), { api, version: frame.readInt16BE(6) });
      this.asked.set(api, (this.asked.get(api) ?? 0) + 1);
      this.onRequest?.(api);
      broker.write(frame);
    });
    const responses = frames((frame) => {
      const id = frame.readInt32BE(4);
      const { api, version } = asked.get(id) ?? { api: undefined, version: 0 };
      asked.delete(id);
      if (api === METADATA) (version < 9 ? patchMetadata : patchNewMetadata)(frame, this.port);
      else if (api === FIND_COORDINATOR)
        (version < 3 ? patchCoordinator : patchNewCoordinator)(frame, this.port, version);
      const how = api === undefined ? undefined : this.swallows(api);
      if (how === "cut") client.resetAndDestroy();
      else if (how === undefined) client.write(frame);
    });
    client.on("data", requests);
    broker.on("data", responses);
    for (const [one, other] of [
      [client, broker],
      [broker, client],
    ] as const) {
      one.on("error", () => other.destroy());
      one.on("close", () => other.destroy());
      one.unref();
    }
  }

  private swallows(api: number): Swallowing | undefined {
    const wanted = this.swallowed.get(api);
    if (!wanted || wanted.left === 0) return undefined;
    wanted.left -= 1;
    return wanted.how;
  }
}

/** Splits a stream into length-prefixed frames. */
function frames(each: (frame: Buffer) => void): (bytes: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (bytes) => {
    rest = Buffer.concat([rest, bytes]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
      const end = 4 + rest.readInt32BE(0);
      each(Buffer.from(rest.subarray(0, end)));
      rest = rest.subarray(end);
    }
  };
}

/** Version 6: correlation, throttle, then the brokers. */
function patchMetadata(frame: Buffer, port: number): void {
  let at = 16;
  for (let left = frame.readInt32BE(12); left > 0; left--) {
    at += 4;
    at += 2 + frame.readInt16BE(at);
    frame.writeInt32BE(port, at);
    at += 4;
    at += 2 + Math.max(0, frame.readInt16BE(at));
  }
}

/** From version 9 on: correlation, tags, throttle, then the brokers, with compact lengths. */
function patchNewMetadata(frame: Buffer, port: number): void {
  const reader = new CompactReader(frame, 13);
  for (let left = reader.uvarint() - 1; left > 0; left--) {
    reader.at += 4;
    reader.text();
    frame.writeInt32BE(port, reader.at);
    reader.at += 4;
    reader.text();
    reader.tags();
  }
}

/** Version 3 has one broker after the error code. Later versions have a list of keys and brokers. */
function patchNewCoordinator(frame: Buffer, port: number, version: number): void {
  const reader = new CompactReader(frame, 13);
  let left = 1;
  if (version > 3) left = reader.uvarint() - 1;
  else {
    reader.at += 2;
    reader.text();
  }
  for (; left > 0; left--) {
    if (version > 3) reader.text();
    reader.at += 4;
    const hasHost = (reader.text() ?? "") !== "";
    if (hasHost) frame.writeInt32BE(port, reader.at);
    reader.at += 4;
    if (version === 3) return;
    reader.at += 2;
    reader.text();
    reader.tags();
  }
}

/** Version 2: correlation id, throttle time, error code, error message, broker. */
function patchCoordinator(frame: Buffer, port: number): void {
  let at = 14;
  at += 2 + Math.max(0, frame.readInt16BE(at));
  at += 4;
  at += 2 + frame.readInt16BE(at);
  if (frame.readInt32BE(at) > 0) frame.writeInt32BE(port, at);
}
