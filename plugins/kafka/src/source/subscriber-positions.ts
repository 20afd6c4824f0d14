import type { Partition } from "./partition.ts";

const POSITIONS = "kafka positions";

/** A subscriber's positions across reconnects. Its group stores no offsets. */
export class SubscriberPositions {
  readonly positions: Map<string, number>;

  constructor(session: Map<string, unknown>) {
    this.positions = (session.get(POSITIONS) as Map<string, number> | undefined) ?? new Map<string, number>();
    session.set(POSITIONS, this.positions);
  }

  store({ key, settled }: Partition): void {
    this.positions.set(key, settled);
  }
}
