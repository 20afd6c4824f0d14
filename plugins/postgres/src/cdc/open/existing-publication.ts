import { cdcErrors, type MirrorState } from "@mqb/cdc";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { errors } from "../../errors.ts";
import type { CdcConfig } from "../config.ts";
import type { PublishedTables } from "../server/published-tables.ts";
import type { SelectedTable, Selection } from "../server/selected-tables.ts";
import { checkOmissions } from "./omissions.ts";
import type { Resources } from "./resources.ts";

const MAX_LISTED_TABLES = 10;

const UNNOTICED: Readonly<Record<PublishedTables["scope"], string>> = {
  database: "the changes of unlogged tables",
  schemas: "the changes of unlogged tables, or of new tables in other schemas",
  list: "the changes of a new table until the publication's owner adds it",
};

/** Throws unless the publication and the user's privileges can keep a copy of the selected tables equal. */
export function checkExistingPublication(config: CdcConfig, { tables, published }: Selection, target: string): void {
  if (!published) return;
  const publication = config.publication!;

  if (published.defect) {
    const { reason, remedy } = published.defect;
    const hint = `use another publication, or have its owner run ALTER PUBLICATION "${publication}" SET (${remedy})`;
    throw errors.PUBLICATION_UNSUITABLE({ publication, target, reason }, { hint });
  }

  const restricted = tables.filter(({ membership }) => membership?.isRestricted);
  if (restricted.length > 0) {
    const reason = `it has a row filter or a column list for ${someOf(restricted)}`;
    const hint = `publish the whole table, or exclude it as in ${exclusionOf(restricted)}; consume: capture_all applies filters and lists`;
    throw errors.PUBLICATION_UNSUITABLE({ publication, target, reason }, { hint });
  }

  const unreadable = tables.filter(({ membership, isUnlogged }) => !membership?.isReadable && !isUnlogged);
  if (unreadable.length > 0) {
    const hint = `grant USAGE on the schema and SELECT on the table, or exclude it as in ${exclusionOf(unreadable)}; the role pg_read_all_data also covers future tables`;
    throw cdcErrors.PERMISSION_DENIED({ target, reason: `the user may not read ${someOf(unreadable)}` }, { hint });
  }

  const secured = tables.filter(({ membership, isUnlogged }) => membership?.hasRowSecurity && !isUnlogged);
  if (secured.length > 0) {
    const reason = `row-level security may hide rows of ${someOf(secured)} from the user`;
    const hint = `run ALTER ROLE … BYPASSRLS, or exclude the table as in ${exclusionOf(secured)}`;
    throw cdcErrors.PERMISSION_DENIED({ target, reason }, { hint });
  }
}

/** The counterpart of `publishSelectedTables` for a publication that mqb only reads. Returns the tables to mirror. */
export async function acceptPublishedTables(
  resources: Resources,
  client: pg.Client,
  selection: Selection,
  state: MirrorState,
): Promise<SelectedTable[]> {
  const { config, target } = resources;
  const { tables, published, patterns } = selection;
  const publication = `the publication "${config.publication}"`;
  checkExistingPublication(config, selection, target);

  const { scope, others } = published!;
  resources.warnOnce(`mqb only reads ${publication}, and cannot notice ${UNNOTICED[scope]}`);

  for (const table of others.filter((other) => patterns.matches(other) && state.wasStarted(other)))
    resources.reportOmission({
      subject: `the table ${sourceTableName(table)}`,
      reason: `it is no longer in ${publication}, so its copy is outdated`,
      hint: `have it added again, or ${resources.exclusionHint(table, "*.*", "slot_name")}`,
    });

  const missing = others.filter((other) => patterns.matches(other) && !state.wasStarted(other));
  if (missing.length > 0) resources.warnOnce(`not in ${publication}, and so not mirrored: ${someOf(missing)}`);

  const logged = await checkOmissions(resources, tables);
  for (const table of logged) {
    const name = sourceTableName(table);
    if (table.lacksIdentity && table.isPartitioned)
      resources.warnOnce(
        `${name} has no usable replica identity, so the whole table is copied again after an update or delete; add a primary key`,
      );
    else if (table.lacksIdentity)
      resources.warnOnce(
        `${name} has no usable replica identity, so PostgreSQL rejects its updates and deletes while it is in ${publication}; add a primary key or set REPLICA IDENTITY FULL`,
      );
  }

  await resources.warnAboutOldRows(client, logged);
  return logged;
}

function someOf(tables: readonly SourceTable[]): string {
  const names = tables.map(sourceTableName).sort();
  const more = names.length - MAX_LISTED_TABLES;
  return `${names.slice(0, MAX_LISTED_TABLES).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

function exclusionOf([table]: readonly SourceTable[]): string {
  return `tables=*.*,!${sourceTableName(table!)}`;
}
