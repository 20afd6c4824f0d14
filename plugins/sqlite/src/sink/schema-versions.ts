import { quoteIdentifier, type TableName } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";

/** The version of a table is the text of the statements that define it, its indexes and its triggers. */
export function schemaVersions(session: Access, tables: readonly TableName[]): string[] {
  const versions = new Array<string>(tables.length).fill("");
  for (const name of new Set(tables.map(({ schema = "main" }) => schema))) {
    const wanted = tables.map(({ schema = "main", table }) => (schema === name ? table : null));
    const definitions = session
      .prepare(
        `SELECT wanted.key, object.sql FROM json_each(?) wanted
         JOIN ${quoteIdentifier(name)}.sqlite_schema object ON object.tbl_name = wanted.value COLLATE NOCASE
         ORDER BY object.name`,
      )
      .all(JSON.stringify(wanted)) as [bigint, string | null][];
    for (const [index, sql] of definitions) versions[Number(index)] += `${sql};`;
  }
  return versions;
}
