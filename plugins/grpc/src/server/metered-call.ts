import type { ServerHttp2Stream } from "node:http2";
import { type Metadata, ServerInterceptingCall, type ServerInterceptor, status } from "@grpc/grpc-js";
import { Codings, Interrupted, type Reserve, TooLarge } from "@mqb/codecs/content-encoding";
import { MemoryBudget, type MessageLimits, REQUEST_OVERHEAD_BYTES } from "@mqb/net/unstable";
import type { Clock } from "@mqb/sdk";

/** The compression flag and length that precede each message. */
const PREFIX_BYTES = 5;
const FULL: CallStatus = { code: status.RESOURCE_EXHAUSTED, details: "the server's max_buffered_bytes is exhausted" };

interface CallStatus {
  readonly code: status;
  readonly details: string;
}

/**
 * The private members of grpc-js's `BaseServerInterceptingCall` that are used. The library limits each message, but
 * buffers and decompresses any number of them at once, before an interceptor sees them.
 */
interface BaseCall {
  readonly stream: ServerHttp2Stream;
  readonly metadata: Metadata;
  decompressMessage(message: Buffer, encoding: string): Buffer | Promise<Buffer>;
  sendStatus(result: CallStatus): void;
}

/** Counts the messages of all calls against one budget, from their first byte until a handler has read them. */
export class CallMeter {
  private readonly budget: MemoryBudget;
  private readonly limits: MessageLimits;
  private readonly codings = new Codings();
  private readonly calls = new WeakMap<Metadata, () => void>();

  constructor(limits: MessageLimits, clock: Clock) {
    this.budget = new MemoryBudget(clock);
    this.limits = limits;
  }

  /** Frees the oldest message of a call. A handler calls it for each message. */
  consumed({ metadata }: { readonly metadata: Metadata }): void {
    this.calls.get(metadata)?.();
  }

  readonly interceptor: ServerInterceptor = (_method, next) => {
    const call = next as unknown as BaseCall;
    const abort = (result: CallStatus = FULL): void => {
      reservation.release();
      call.sendStatus(result);
      // The library keeps the call's messages for as long as the client leaves its stream open.
      setImmediate(() => call.stream.close());
    };
    const reservation = this.budget.reserve(this.limits.budgetBytes, { evict: abort });
    const grow = (bytes: number): void => {
      if (!reservation.grow(bytes) && !call.stream.closed) abort();
    };
    /** The reserved bytes of each complete message that is not consumed yet. */
    const sizes: { bytes: number }[] = [];
    let overhead = REQUEST_OVERHEAD_BYTES;
    process.nextTick(grow, overhead);
    call.stream.prependListener("data", (chunk: Buffer) => grow(chunk.length));
    call.stream.once("close", () => reservation.release());
    call.decompressMessage = (message, encoding) => {
      const size = { bytes: message.length + overhead };
      overhead = 0;
      sizes.push(size);
      const body = message.subarray(PREFIX_BYTES);
      if (encoding === "identity") return body;
      const reserve = (bytes: number): boolean => {
        size.bytes += bytes;
        return reservation.grow(bytes);
      };
      return this.decompress(body, encoding, reserve).catch((error: unknown) => {
        abort(statusOf(error));
        throw error;
      });
    };
    this.calls.set(call.metadata, () => reservation.resize(reservation.bytes - (sizes.shift()?.bytes ?? 0)));
    return new ServerInterceptingCall(next);
  };

  private async decompress(body: Buffer, encoding: string, reserve: Reserve): Promise<Buffer> {
    if (encoding !== "gzip" && encoding !== "deflate") throw new UnknownEncoding();
    return await this.codings.decode(body, [encoding], this.limits.messageBytes, reserve);
  }
}

class UnknownEncoding extends Error {}

function statusOf(error: unknown): CallStatus {
  if (error instanceof Interrupted) return FULL;
  if (error instanceof TooLarge) return { code: FULL.code, details: `the message is too large: ${error.message}` };
  if (error instanceof UnknownEncoding) return { code: status.UNIMPLEMENTED, details: "unsupported message encoding" };
  return { code: status.INTERNAL, details: "the message cannot be decompressed" };
}
