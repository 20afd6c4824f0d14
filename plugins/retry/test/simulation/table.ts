import { fromEnvelope } from "@mqb/sdk/unstable";
import { type Process, SimulatedStore, START, type World } from "../../../../scripts/testing/simulation/index.ts";
import { payloadOf } from "./scenario.ts";

export const TABLE = "waiting";

export interface Row {
  /** The id of its message. */
  readonly id: number;
  readonly key: string;
  readonly isHead: boolean;
  readonly followers: number;
  readonly attempts: number;
  /** Relative to `START`. */
  readonly dueAt: number;
  readonly owner: string;
}

/** The table of the waiting messages, whose structure is checked after each write. */
export class Table {
  readonly store: SimulatedStore;
  /** As of the latest commit. Each head comes before its followers. */
  rows: readonly Row[] = [];
  private readonly world: World;
  private readonly onWrite: (rows: readonly Row[]) => void;

  constructor(world: World, onWrite: (rows: readonly Row[]) => void) {
    this.world = world;
    this.onWrite = onWrite;
    this.store = new SimulatedStore(world, { hasUnlockedSteps: true, onWrite: (process) => this.inspect(process) });
  }

  private inspect(process: Process): void {
    const { world, store } = this;
    const [header, ...found] = store.query(
      `SELECT header, message, message_key, id = message_key, followers, attempts, due_at, claimed_by FROM ${TABLE} ORDER BY id`,
    );
    const rows = found.map(
      ([, message, key, isHead, followers, attempts, dueAt, owner]): Row => ({
        id: payloadOf(fromEnvelope(JSON.parse(message as string))).id,
        key: key as string,
        isHead: Boolean(isHead),
        followers: Number(followers),
        attempts: Number(attempts),
        dueAt: Math.max(0, Number(dueAt) - START),
        owner: owner as string,
      }),
    );
    process.log(`commits [${rows.map(describe).join(" ")}]`);

    const { rows: counted } = JSON.parse(header![0] as string) as { rows: number };
    world.check(counted === rows.length, `the header counts ${counted} rows of ${rows.length}`);
    for (const [key, queue] of Map.groupBy(rows, (row) => row.key)) {
      const { isHead, followers, owner } = queue[0]!;
      world.check(isHead && followers === queue.length - 1, `${key} has no head that counts its followers`);

      const before = this.rows.find((row) => row.key === key)?.owner;
      if (owner && before && owner !== before) world.reached.add("expired claim");
      if (followers > 0) world.reached.add("follower");
      if (new Set(queue.map(({ id }) => id)).size < queue.length) world.reached.add("repeated row");
    }
    if (rows.length > 0) world.reached.add("stored message");
    this.rows = rows;
    this.onWrite(rows);
  }
}

function describe({ id, key, isHead, attempts, dueAt, owner }: Row): string {
  return `${isHead ? `${key}:` : ""}#${id}${attempts > 0 ? `(${attempts}, ${dueAt / 1000})` : ""}${owner ? "*" : ""}`;
}
