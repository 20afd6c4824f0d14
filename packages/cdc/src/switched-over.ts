import { StoredFormat } from "@mqb/sdk";
import { quoteString, type SourceTable, sourceTableName, TABLE_SINKS } from "@mqb/sql/unstable";
import type { CaptureConfig } from "./config.ts";
import { cdcErrors } from "./errors.ts";
import type { CaptureSource } from "./source.ts";

const FORMAT = new StoredFormat(1);

/** `mqb switchover` of release 0.1.0 has added a row to this table of the target for each mirror that it ended. */
const TABLE = "mqb_switchovers";

/**
 * Throws if the mirror was switched over, or would write to a table of another mirror that was. An application owns those
 * tables now, and a new copy would overwrite its rows. Call it before anything is created, and again once `tables` are known.
 */
export async function rejectSwitchedOver(
  { context, owner, target }: CaptureSource<CaptureConfig>,
  tables: readonly SourceTable[] = [],
): Promise<void> {
  for (const { database, tableFor } of TABLE_SINKS.of(context)) {
    if (!(await database.exists({ table: TABLE, written: TABLE }))) continue;

    const written = new Set(tables.map((table) => tableFor(sourceTableName(table)).written));
    const rows = await database.execute(`SELECT mirror, switched_at, table_names FROM ${TABLE}`, []);
    for (const [mirror = "", time = "", record = ""] of rows.map((row) => row.map(String))) {
      const store = `the row of ${mirror} in ${TABLE} of ${database.target}`;
      const owned = FORMAT.parse<{ tables: { written: string }[] }>(store, record).tables;
      if (mirror !== `${owner} of ${target}` && !owned.some((table) => written.has(table.written))) continue;

      const hint = `to mirror into these tables again, run in the target: DELETE FROM ${TABLE} WHERE mirror = ${quoteString(mirror)}`;
      throw cdcErrors.SWITCHED_OVER({ target: database.target, time }, { hint });
    }
  }
}
