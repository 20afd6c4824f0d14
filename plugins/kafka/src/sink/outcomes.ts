import { ACCEPTED, failed, type Outcome } from "@mqb/sdk";
import { asEnvironmentFault } from "../classify.ts";

/** Collects the outcomes of a batch. The first outcome of each message wins. */
export class Outcomes {
  private readonly size: number;
  private settledCount = 0;
  private list: (Outcome | undefined)[] | undefined;
  private allStored = true;

  constructor(size: number) {
    this.size = size;
  }

  /** Whether every message has an outcome. */
  get isComplete(): boolean {
    return this.settledCount === this.size;
  }

  set(positions: readonly number[], error: Error | undefined): void {
    const list = (this.list ??= new Array<Outcome | undefined>(this.size));
    const outcome = error ? failed(asEnvironmentFault(error)) : ACCEPTED;
    for (const position of positions) {
      if (list[position] !== undefined) continue;
      list[position] = outcome;
      this.settledCount += 1;
      if (error) this.allStored = false;
    }
  }

  /** Fails every message that has no outcome yet. */
  fail(error: Error): void {
    if (this.isComplete) return;
    this.set(
      Array.from({ length: this.size }, (_, i) => i),
      error,
    );
  }

  result(): readonly Outcome[] | undefined {
    return this.allStored ? undefined : (this.list as readonly Outcome[]).slice();
  }

  failures(): { readonly count: number; readonly error: unknown } {
    const failures = (this.list ?? []).filter((outcome) => outcome?.type === "failed");
    const first = failures[0];
    return { count: failures.length, error: first?.type === "failed" ? first.error : undefined };
  }
}
