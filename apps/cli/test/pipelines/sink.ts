import { ACCEPTED, failed, type Message, type MessageBatch, type Outcome, type Publisher } from "@mqb/core/plugin";
import { busy, connectionLost, type Faults, poisonError } from "./faults.ts";
import { POISON } from "./pipeline.ts";

/** Records the ids that arrive, rejects poison messages, and fails transiently at random. */
export class Sink {
  /** How often each id arrived. */
  readonly arrived = new Map<number, number>();
  private readonly faults: Faults;
  private readonly chances: { readonly busy: number; readonly disconnect: number };
  private readonly acceptsPoison: boolean;

  constructor(faults: Faults, chances: { readonly busy: number; readonly disconnect: number }, acceptsPoison = false) {
    this.faults = faults;
    this.chances = chances;
    this.acceptsPoison = acceptsPoison;
  }

  open(): Publisher {
    return {
      send: async (batch: MessageBatch) => {
        if (this.faults.shouldFail(this.chances.disconnect)) throw connectionLost();
        const outcomes = Array.from(batch, (message): Outcome => {
          const id = idOf(message);
          if (!this.acceptsPoison && id % POISON === 0) return failed(poisonError());
          if (this.faults.shouldFail(this.chances.busy)) return failed(busy());
          this.arrived.set(id, (this.arrived.get(id) ?? 0) + 1);
          return ACCEPTED;
        });
        return outcomes.every((one) => one === ACCEPTED) ? undefined : outcomes;
      },
      close: async () => {},
    };
  }
}

function idOf(message: Message): number {
  const { id } = message.json() as { readonly id: unknown };
  if (typeof id !== "number") throw new TypeError(`a message without its id: ${message.text()}`);
  return id;
}
