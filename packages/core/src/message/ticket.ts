/** Lets a message wait in the store of its route's `retry`. The parts of a split message share its ticket. */
export interface Ticket {
  /** A batch keeps its tickets in a `memory` topic, but they mean nothing to the route that reads it there. */
  readonly route: string;
  /** `undefined` if the message is independent of all others. */
  readonly key: string | undefined;
  /** The attempts that it had used when it was stored. */
  readonly attempts: number;
  /** It, or an earlier message of its key, is postponed. It is then stored whatever the route does, so it must not start. */
  readonly isBehind: boolean;
  /** Has the message stored when it is acknowledged, and delivered again after the delay. */
  postpone(delayMs: number, error: unknown, attempts: number): void;
}
