import { type Dialect, sourceTableName } from "@mqb/sql";
import { type OpenDatabase, textRows } from "../verify/databases.ts";
import { listTables, type TablePair } from "../verify/table-pairs.ts";

const MAX_LISTED = 10;

const USER_SCHEMA = "n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'";

/** Each row has the kind of an object, in the plural, and its name. */
const LIST_OBJECTS: Readonly<Record<Dialect, string>> = {
  postgres: `
    SELECT 'views', relname FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('v', 'm') AND ${USER_SCHEMA}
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

/** Describes what the application may need although the mirror does not carry it. */
export async function findOmissions(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<string[]> {
  const omissions: string[] = [];
  const report = (description: string, names: readonly string[]): void => {
    if (names.length > 0) omissions.push(`${description}: ${someOf(names)}`);
  };

  const schemas = new Set(pairs.map((pair) => pair.source.schema));
  const mirrored = new Set(pairs.map((pair) => pair.source.written));
  const others = (await listTables(source)).filter(
    ({ schema, table }) => (source.dialect === "postgres" || schemas.has(schema)) && !/^mqb_/i.test(table),
  );
  report(
    "the mirror did not select these tables",
    others.map(sourceTableName).filter((name) => !mirrored.has(name)),
  );

  const present = new Set((await textRows(target, LIST_OBJECTS[target.dialect])).map(String));
  const absent = (await textRows(source, LIST_OBJECTS[source.dialect]))
    .filter((row) => !present.has(String(row)))
    .sort();
  for (const kind of new Set(absent.map((row) => row[0])))
    report(
      `the target lacks these ${kind}`,
      absent.filter((row) => row[0] === kind).map((row) => row[1]!),
    );

  const lacking = pairs.filter(
    ({ sourceInfo, targetInfo }) => sourceInfo.hasForeignKeys && !targetInfo?.hasForeignKeys,
  );
  report(
    "these tables have foreign keys only in the source",
    lacking.map((pair) => pair.target.written),
  );

  if (target.dialect !== "postgres") return omissions;
  const views = await textRows(
    target,
    "SELECT oid::regclass, relispopulated FROM pg_class WHERE relkind = 'm' ORDER BY oid",
  );
  for (const [state, isPopulated] of [
    ["not populated", "f"],
    ["possibly outdated", "t"],
  ])
    report(
      `run REFRESH MATERIALIZED VIEW for these views, which are ${state}`,
      views.filter((row) => row[1] === isPopulated).map((row) => row[0]!),
    );
  return omissions;
}
