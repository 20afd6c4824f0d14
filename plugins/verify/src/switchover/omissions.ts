import { type Dialect, sourceTableName } from "@mqb/sql";
import { type OpenDatabase, textRows } from "../verify/databases.ts";
import { listTables, type TablePair } from "../verify/table-pairs.ts";

const MAX_LISTED = 10;

const USER_SCHEMA = "n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'";

/** Each row has the kind of an object, in the plural, and its name. */
const LIST_OBJECTS: Readonly<Record<Dialect, string>> = {
  postgres: `
    SELECT 'views', relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('v', 'm') AND ${USER_SCHEMA} AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')
    UNION SELECT 'triggers', tgname FROM pg_trigger WHERE NOT tgisinternal
    UNION SELECT 'routines', proname FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
      WHERE ${USER_SCHEMA} AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype IN ('e', 'i'))
    UNION SELECT 'extensions', extname FROM pg_extension WHERE extname <> 'plpgsql'
    UNION SELECT 'large objects', oid::text FROM (SELECT oid FROM pg_largeobject_metadata ORDER BY oid LIMIT 10000) objects`,
  mysql: `
    SELECT 'views', TABLE_NAME FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE()
    UNION SELECT 'triggers', TRIGGER_NAME FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE()
    UNION SELECT 'routines', ROUTINE_NAME FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()
    UNION SELECT 'events', EVENT_NAME FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE()`,
  sqlite: "SELECT type || 's', name FROM sqlite_master WHERE type IN ('view', 'trigger')",
};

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
  const present = new Set((await textRows(target, LIST_OBJECTS[target.dialect])).map(String));
  const absent = (await textRows(source, LIST_OBJECTS[source.dialect])).filter((row) => !present.has(String(row)));
  const kinds = [...new Set(absent.map(([kind = ""]) => kind))].sort();

  // Many extensions only serve the operator. Events, and the triggers of a target that cannot disable them, would change
  // the mirrored rows, so they can only be created afterward.
  const isOptional = (kind: string): boolean =>
    kind === "extensions" || kind === "events" || (kind === "triggers" && target.dialect !== "postgres");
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
    .filter(({ schema, table }) => (source.dialect === "postgres" || schemas.has(schema)) && !/^mqb_/i.test(table))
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
  if (source.dialect !== "mysql" || target.dialect !== "postgres") return [];
  const path = (await textRows(target, "SELECT unnest(current_schemas(false))")).flat();
  return [...new Set(pairs.flatMap((pair) => pair.target.schema ?? []))].filter((schema) => !path.includes(schema));
}

/** Returns quoted names, in the order of their creation, so that a view follows those that it reads. */
async function materializedViews(side: OpenDatabase, isPopulated: boolean): Promise<string[]> {
  if (side.dialect !== "postgres") return [];
  const select = `SELECT oid::regclass FROM pg_class WHERE relkind = 'm' AND relispopulated = ${isPopulated} ORDER BY oid`;
  return (await textRows(side, select)).flat();
}

/** The materialized views that a copy of the schema has left empty. Each query of such a view fails. */
export async function unpopulatedViews(source: OpenDatabase, target: OpenDatabase): Promise<string[]> {
  const unused = await materializedViews(source, false);
  return (await materializedViews(target, false)).filter((view) => !unused.includes(view));
}
