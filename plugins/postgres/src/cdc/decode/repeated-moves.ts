import type { Overlap } from "@mqb/cdc";
import { compareTables, sourceTableName } from "@mqb/sql/unstable";
import { errors } from "../../errors.ts";
import { parseLsn } from "../server/lsn.ts";
import type { Relation } from "./relation.ts";
import type { RowDecoder } from "./rows.ts";

const MAX_KEYS = 100_000;

/**
 * Checks the changes that a later snapshot has already delivered. If an update changes a key and omits large values, the
 * target takes them from its row with the old key. That is another row if the old key was used again before the snapshot.
 */
export class RepeatedMoves {
  private readonly end: bigint;
  private readonly firstTable: Overlap["firstTable"];
  /** The tables and old keys of such updates. */
  private readonly vacated = new Set<string>();

  constructor({ end, firstTable }: Overlap) {
    this.end = parseLsn(end)!;
    this.firstTable = firstTable;
  }

  /** Whether a key was vacated, so that the check depends on what only this object knows. */
  get hasVacatedKeys(): boolean {
    return this.vacated.size > 0;
  }

  /**
   * Call it after `rows` has decoded an insert, or an update that changes the key.
   * @throws `REPEATED_KEY_CHANGE` if the row takes a vacated key.
   */
  check(table: Relation, commitLsn: bigint, rows: RowDecoder, bytes: Buffer, isMove: boolean): void {
    if (commitLsn > this.end || (this.firstTable && compareTables(table, this.firstTable) < 0)) return;

    const name = sourceTableName(table);
    const isReused = this.vacated.size > 0 && this.vacated.has(name + rows.keyText(table, bytes, "new"));
    if (isReused || this.vacated.size >= MAX_KEYS) throw errors.REPEATED_KEY_CHANGE({ table: name });
    if (isMove && rows.omitsValues()) this.vacated.add(name + rows.keyText(table, bytes, "old"));
  }
}
