import type { Connection } from "mysql2";

/** Receives the packets of a streaming response. `bytes[at .. end)` is valid only during the call. */
export interface PacketSink {
  packet(bytes: Buffer, at: number, end: number): void;
  /** Called once, when the stream ends. */
  ended(error: unknown): void;
}

/** A streaming response. */
export interface Dump {
  /** Stops delivering and reading packets until `resume`. May be called from the packet callback. */
  pause(): void;
  resume(): void;
}

/** The internals of mysql2 3.24 that are used here. The version is pinned. */
interface Packet {
  readonly buffer: Buffer;
  readonly offset: number;
  readonly end: number;
  isError(): boolean;
  isEOF(): boolean;
  asError(encoding: string): Error;
}
interface Owner {
  write(bytes: Buffer): void;
  _resetSequenceId(): void;
  _bumpSequenceId(packets: number): void;
  addCommand(command: {
    execute(packet: Packet | undefined, owner: Owner): boolean;
    onResult(error: unknown): void;
  }): void;
  pause(): void;
  resume(): void;
}

/** Sends a command with a streaming response. The binlog command of mysql2 sends no file name and returns no rows. */
export function startDump(connection: Connection, command: Buffer, sink: PacketSink): Dump {
  const owner = connection as unknown as Owner;
  let hasEnded = false;
  const end = (error: unknown): void => {
    if (hasEnded) return;
    hasEnded = true;
    sink.ended(error);
  };
  owner.addCommand({
    execute(packet, client) {
      if (!packet) {
        const head = Buffer.alloc(4);
        head.writeUIntLE(command.length, 0, 3);
        client._resetSequenceId();
        client.write(Buffer.concat([head, command]));
        client._bumpSequenceId(1);
        return false;
      }
      if (packet.isError()) end(packet.asError("utf8"));
      else if (packet.isEOF()) end(new Error("the server has ended the stream"));
      else sink.packet(packet.buffer, packet.offset, packet.end);
      return hasEnded;
    },
    onResult: end,
  });
  return { pause: () => owner.pause(), resume: () => owner.resume() };
}
