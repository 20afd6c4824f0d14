import { sourceTableName, textRows } from "@mqb/sql/unstable";
import type { OpenDatabase } from "../verify/databases.ts";
import { listTables, type TablePair } from "../verify/table-pairs.ts";

const MAX_LISTED = 10;

/** Joins names for a message. */
export function someOf(names: readonly string[]): string {
  return `${names.slice(0, MAX_LISTED).join(", ")}${names.length > MAX_LISTED ? ", and more" : ""}`;
}

const listed = (description: string, names: readonly string[]): string[] =>
  names.length > 0 ? [`${description}: ${someOf(names)}`] : [];

/** Describes the source's views, routines and the like that the target lacks. Only the `required` ones stop a switchover. */
export async function findMissingObjects(
  source: OpenDatabase,
  target: OpenDatabase,
): Promise<{ readonly required: string[]; readonly optional: string[] }> {
  const present = new Set((await textRows(target.database, target.catalog.objects)).map(String));
  const absent = (await textRows(source.database, source.catalog.objects)).filter((row) => !present.has(String(row)));
  const kinds = [...new Set(absent.map(([kind = ""]) => kind))].sort();

  // Many extensions only serve the operator. Events, and the triggers of a target that cannot disable them, would change
  // the mirrored rows, so they can only be created afterward.
  const isOptional = (kind: string): boolean =>
    kind === "extensions" || kind === "events" || (kind === "triggers" && !target.dialect.suspendsTriggers);
  const describe = (kind: string): string[] =>
    listed(`the target lacks these ${kind}`, absent.flatMap(([own, name = ""]) => (own === kind ? name : [])).sort());
  return {
    required: kinds.filter((kind) => !isOptional(kind)).flatMap(describe),
    optional: kinds.filter(isOptional).flatMap(describe),
  };
}

/** Describes what the mirror does not carry, although the application can start without it. */
export async function findOmissions(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<string[]> {
  const schemas = new Set(pairs.map((pair) => pair.source.schema));
  const mirrored = new Set(pairs.map((pair) => pair.source.written));
  const unselected = (await listTables(source))
    .filter(
      ({ schema, table }) => (source.dialect.namespaces === "schemas" || schemas.has(schema)) && !/^mqb_/i.test(table),
    )
    .map(sourceTableName)
    .filter((name) => !mirrored.has(name));

  const nullable = pairs.flatMap(({ sourceInfo, target: table, targetInfo }) => {
    const required = new Set(sourceInfo.columns.filter(({ notNull }) => notNull).map(({ name }) => name));
    return (targetInfo?.columns ?? [])
      .filter(({ name, notNull }) => required.has(name) && !notNull && !targetInfo?.primaryKey?.includes(name))
      .map(({ name }) => `${table.written}.${name}`);
  });

  return [
    ...listed("the mirror did not select these tables", unselected),
    ...listed("these columns are NOT NULL only in the source", nullable),
    ...(await findMissingObjects(source, target)).optional,
    ...listed("add these schemas to the application's search_path", await schemasOffPath(source, target, pairs)),
    ...listed(
      "run REFRESH MATERIALIZED VIEW for these views, which are possibly outdated",
      await materializedViews(target, true),
    ),
  ];
}

/** A MySQL application names its tables without their database. */
async function schemasOffPath(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<string[]> {
  const { searchPath } = target.catalog;
  if (source.dialect.namespaces !== "databases" || searchPath === undefined) return [];
  const path = (await textRows(target.database, searchPath)).flat();
  return [...new Set(pairs.flatMap((pair) => pair.target.schema ?? []))].filter((schema) => !path.includes(schema));
}

async function materializedViews(side: OpenDatabase, isPopulated: boolean): Promise<string[]> {
  const select = side.catalog.materializedViews?.(isPopulated);
  if (select === undefined) return [];
  return (await textRows(side.database, select)).flat();
}

/** The materialized views that a copy of the schema has left empty. Each query of such a view fails. */
export async function unpopulatedViews(source: OpenDatabase, target: OpenDatabase): Promise<string[]> {
  const unused = await materializedViews(source, false);
  return (await materializedViews(target, false)).filter((view) => !unused.includes(view));
}
