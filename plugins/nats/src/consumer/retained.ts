import type { OpenContext } from "@mqb/core/plugin";
import { originIn } from "../wire/ack-subject.ts";
import type { Frame } from "../wire/frame.ts";
import type { Received } from "../wire/received.ts";

const MAX_LOGGED_SEQUENCES = 100;

/** Unacknowledged messages that have reached the consumer's `max_deliver`. The source redelivers them from memory. */
export class RetainedMessages implements AsyncDisposable {
  /** By ack subject. */
  private readonly frames = new Map<string, Frame>();
  private readonly stream: string;
  private readonly context: OpenContext;

  constructor(stream: string, context: OpenContext) {
    this.stream = stream;
    this.context = context;
  }

  get size(): number {
    return this.frames.size;
  }

  /** Retains a message and returns true if the server will not deliver it again. */
  retainIfLast(received: Received, index: number, maxDeliver: number | undefined): boolean {
    if (maxDeliver === undefined || maxDeliver <= 0) return false;
    if ((received.origin(index)?.deliveries ?? 0) < maxDeliver) return false;
    this.frames.set(received.reply(index), received.copyFrame(index));
    return true;
  }

  takeAll(): Frame[] {
    const frames = [...this.frames.values()];
    this.frames.clear();
    return frames;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const sequences = this.takeAll().map(({ bytes, reply, replyEnd }) => originIn(bytes, reply, replyEnd)?.sequence);
    if (sequences.length === 0) return;
    this.context.log.error(
      `${sequences.length} undelivered message(s) of the stream ${this.stream} have reached the consumer's max_deliver, and the server will not deliver them again; republish the sequences ${sequences.slice(0, MAX_LOGGED_SEQUENCES).join(", ")}`,
      { route: this.context.route },
    );
  }
}
