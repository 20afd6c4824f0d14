import { batchOf, type Consumer, type Delivery, endOfInput, hashId, Message } from "@mqb/core/plugin";
import type { Random } from "@mqb/testkit";
import { connectionLost, type Faults } from "./faults.ts";
import { PARTS, type Pipeline } from "./pipeline.ts";

/** A source message and its content. */
export interface Entry {
  readonly id: number;
  readonly k: number;
  readonly message: Message;
}

/** The payload of a message. */
export interface Row {
  readonly id: number;
  /** The key. */
  readonly k: number;
  /** The position in the source. */
  readonly n: number;
  /** `PARTS`, or one of them after a split. */
  readonly part: number | readonly number[];
}

export function rowOf(message: Message): Row {
  const row = message.json() as Partial<Row>;
  if (typeof row.id !== "number") throw new TypeError(`a message without its id: ${message.text()}`);
  return row as Row;
}

/** Messages that are redelivered until they are acknowledged. */
export interface Source {
  readonly entries: readonly Entry[];
  /** Contract violations by the route. */
  readonly violations: readonly string[];
  /** Messages that are not acknowledged yet. */
  readonly waiting: number;
  wasAcked(message: Message): boolean;
  /** @param keepsOrder See `OpenContext.keepsOrder`. */
  open(keepsOrder: boolean): Consumer;
}

export function entriesOf({ messages }: Pipeline, random: Random): Entry[] {
  return Array.from({ length: messages }, (_, n) => {
    // Some messages are duplicated with a different id.
    const id = n > 0 && random() < 0.15 ? Math.floor(random() * n) : n;
    const k = id % 5;
    return { id, k, message: new Message(JSON.stringify({ id, k, n, part: PARTS }), undefined, hashId(`m${n}`)) };
  });
}

/** A queue that acknowledges messages individually and in any order. */
export class Queue implements Source {
  readonly entries: readonly Entry[];
  readonly violations: string[] = [];
  private readonly acked = new Set<Message>();
  private readonly queue: Message[];
  private readonly faults: Faults;
  private readonly chances: Pipeline["faults"];

  constructor(pipeline: Pipeline, faults: Faults, random: Random) {
    this.entries = entriesOf(pipeline, random);
    this.faults = faults;
    this.chances = pipeline.faults;
    this.queue = this.entries.map(({ message }) => message);
  }

  get waiting(): number {
    return this.queue.length;
  }

  wasAcked(message: Message): boolean {
    return this.acked.has(message);
  }

  open(keepsOrder: boolean): Consumer {
    const inFlight = new Set<Message>();
    let closed = false;
    const requeue = (message: Message): void => {
      inFlight.delete(message);
      this.queue.push(message);
      if (keepsOrder) this.queue.sort((a, b) => rowOf(a).n - rowOf(b).n);
    };
    return {
      receive: async (max): Promise<Delivery> => {
        if (this.faults.shouldFail(this.chances.brokenRead)) throw connectionLost();
        if (this.queue.length === 0) throw endOfInput();
        const messages = this.queue.splice(0, max);
        for (const message of messages) inFlight.add(message);
        let settled = false;
        return {
          batch: batchOf(messages),
          commitPart: async (dispositions) => {
            if (closed) return;
            if (this.faults.shouldFail(this.chances.lostCommit)) throw connectionLost();
            for (const [index, message] of messages.entries()) {
              if (dispositions[index] && inFlight.delete(message)) this.acked.add(message);
            }
          },
          commit: async (dispositions) => {
            if (settled) this.violations.push("a delivery was committed twice");
            settled = true;
            if (closed) return;
            if (this.faults.shouldFail(this.chances.lostCommit)) throw connectionLost();
            for (const [index, message] of messages.entries()) {
              if (dispositions?.[index]?.type === "nack") requeue(message);
              else if (inFlight.delete(message)) this.acked.add(message);
            }
          },
        };
      },
      close: async () => {
        closed = true;
        for (const message of inFlight) requeue(message);
      },
    };
  }
}
