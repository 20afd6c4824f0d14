import { ACCEPTED, failed, type MessageBatch, type Outcome, type Publisher } from "@mqb/core/plugin";
import { busy, connectionLost, type Faults } from "./faults.ts";
import { type Row, rowOf } from "./source.ts";

/** Records the rows that arrive, always fails some of them, and fails transiently at random. */
export class Sink {
  /** In the order of arrival. */
  readonly rows: Row[] = [];
  private readonly faults: Faults;
  private readonly chances: { readonly busy: number; readonly disconnect: number };
  private readonly errorOf: (row: Row) => Error | undefined;

  constructor(
    faults: Faults,
    chances: { readonly busy: number; readonly disconnect: number },
    errorOf: Sink["errorOf"] = () => undefined,
  ) {
    this.faults = faults;
    this.chances = chances;
    this.errorOf = errorOf;
  }

  /** How often a part of a message has arrived, alone or within the whole message. */
  count(id: number, part: number): number {
    return this.rows.filter((row) => row.id === id && [row.part].flat().includes(part)).length;
  }

  open(): Publisher {
    return {
      send: async (batch: MessageBatch) => {
        if (this.faults.shouldFail(this.chances.disconnect)) throw connectionLost();
        const outcomes = Array.from(batch, (message): Outcome => {
          const row = rowOf(message);
          const error = this.errorOf(row);
          if (error) return failed(error);
          if (this.faults.shouldFail(this.chances.busy)) return failed(busy());
          this.rows.push(row);
          return ACCEPTED;
        });
        return outcomes.every((one) => one === ACCEPTED) ? undefined : outcomes;
      },
      close: async () => {},
    };
  }
}
