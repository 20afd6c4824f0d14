import type { MessageBatch } from "@mqb/core/plugin";
import type { NumberedSubject } from "../wire/frames.ts";
import type { Sending } from "./sending.ts";

/** The stream confirms after so many messages at the latest, and at the end. */
const FLOW = 500;
/** So much is confirmed at once, at most: on a slow line the confirmation must come in the time that is granted. */
const MOST_BYTES = 512 * 1024;
const START = 0;
const APPEND = 1;
export const COMMIT = 2;
export const END = 3;
const TAILS = [START, APPEND, COMMIT, END].map((operation) => Buffer.from(`.${operation}.$FI`));

/** Messages of one batch that a stream confirms together: a batch of its fast ingest, of which a gap is the end. */
export class Segment {
  readonly id: string;
  readonly sending: Sending;
  /** Their positions in the batch, in the order in which they are sent. */
  readonly indexes: number[] = [];
  /** So many of the first ones have been settled. */
  confirmed = 0;
  /** The stream has said something that only fast ingest says. */
  isKnown = false;
  /** The last one was sent. */
  isComplete = false;
  private readonly head: Buffer;
  private hasEnd = false;

  constructor(inbox: string, id: string, sending: Sending) {
    this.id = id;
    this.sending = sending;
    this.head = Buffer.from(`${inbox}.${id}.${flowOf(sending.batch)}.fail.`);
  }

  /** The reply subject of the next message. */
  add(index: number, isLast: boolean): NumberedSubject {
    const number = this.indexes.push(index);
    this.isComplete = isLast;
    return { head: this.head, number, tail: TAILS[this.isComplete ? COMMIT : number === 1 ? START : APPEND]! };
  }

  /**
   * The reply subject of a message that is not stored and asks for the confirmation, where no other one did or the one that did
   * was refused. Undefined when it was sent already, or there is nothing to confirm.
   */
  end(): string | undefined {
    const { indexes, hasEnd, isComplete } = this;
    this.isComplete = this.hasEnd = true;
    if (hasEnd || indexes.length === 0) return undefined;
    // A message that was refused has no number.
    return `${this.head}${indexes.length + (isComplete ? 0 : 1)}${TAILS[END]}`;
  }
}

/** After how many messages the stream is asked to confirm. */
function flowOf(batch: MessageBatch): number {
  if (batch.byteLength <= MOST_BYTES) return FLOW;
  let largest = 1;
  for (let i = 0; i < batch.length; i++) largest = Math.max(largest, batch.payload(i).length);
  return Math.min(FLOW, Math.ceil(MOST_BYTES / largest));
}
