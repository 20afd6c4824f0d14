import { type Process, SimulatedStore, type World } from "../../../../scripts/testing/simulation/index.ts";

export const TABLE = "windows";

/** The table of the windows, which is checked after each write. */
export class Table {
  readonly store: SimulatedStore;
  /** As of the latest commit. */
  rows = 0;
  unsentRows = 0;
  private readonly world: World;
  private claims = new Map<unknown, unknown>();

  constructor(world: World) {
    this.world = world;
    this.store = new SimulatedStore(world, { onWrite: (process) => this.inspect(process) });
  }

  private inspect(process: Process): void {
    const { world, store } = this;
    const [header, ...rows] = store.query(
      `SELECT id, header, claimed_by, version > sent_version FROM ${TABLE} ORDER BY id`,
    );
    this.rows = rows.length;
    this.unsentRows = rows.filter(([, , , isUnsent]) => isUnsent).length;
    const { unsentRows } = JSON.parse(header![1] as string) as { unsentRows: number };
    world.check(unsentRows === this.unsentRows, `the header has ${unsentRows} unsent rows of ${this.unsentRows}`);

    const claims = new Map(rows.map(([id, , owner]) => [id, owner]));
    process.log(
      `commits: ${this.rows} rows, ${unsentRows} unsent, ${rows.filter(([, , owner]) => owner).length} claimed`,
    );
    for (const [id, owner] of claims)
      if (owner && this.claims.get(id) && this.claims.get(id) !== owner) world.reached.add("expired claim");
    this.claims = claims;
  }
}
