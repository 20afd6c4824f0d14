import { defineErrors, errorRow } from "@mqb/core/plugin";
import type { Random } from "@mqb/testkit";

type None = Record<string, never>;

const errors = defineErrors("MQB_TEST", {
  BUSY: errorRow<None>({ kind: "retryable", message: () => "the sink is busy" }),
  POISON: errorRow<None>({ kind: "permanent", message: () => "the sink rejects this message" }),
  CONNECTION_LOST: errorRow<None>({ kind: "connection", message: () => "the connection was lost" }),
});

export const busy = (): Error => errors.BUSY({});
export const poisonError = (): Error => errors.POISON({});
export const connectionLost = (): Error => errors.CONNECTION_LOST({});

/** Transient failures. Their number is limited, so that every pipeline terminates. */
export class Faults {
  private readonly random: Random;
  private remaining: number;

  constructor(random: Random, max: number) {
    this.random = random;
    this.remaining = max;
  }

  shouldFail(chance: number): boolean {
    if (this.remaining <= 0 || this.random() >= chance) return false;
    this.remaining -= 1;
    return true;
  }
}
