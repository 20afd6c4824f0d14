import { CHANGE_METADATA, Destination, type OpenContext, type Publisher } from "@mqb/sdk";
import { type MirrorTarget, mirrorTargets } from "./changes/mirror-target.ts";
import type { SqlxConfig } from "./config.ts";
import { openDatabase } from "./database.ts";
import { driverFor } from "./driver.ts";
import { errors } from "./errors.ts";
import { isMirror, isTemplated, writesColumns } from "./sink/mode.ts";
import { openTable, type TableState } from "./sink/open-table.ts";
import { RoutingPublisher, type RoutingSetup } from "./sink/routing-publisher.ts";
import { mirrorTableName, parseTableName, type TableName, tryParseTableName } from "./table-name.ts";

const STATE = "sqlx.sink";
/** A message must not be able to address system catalogs or mqb's own tables. */
const RESERVED = /^(?:pg_|sqlite_|mqb_(?:state|applied_changes|cursors_))/i;

type Routing = Pick<RoutingSetup, "resolve" | "expected">;

export async function openOutput(config: SqlxConfig, context: OpenContext): Promise<Publisher> {
  const driver = driverFor(config.url, context.service);
  const { dialect } = driver;
  const target = driver.target(config.url);
  const states = (context.session.get(STATE) as Map<string, TableState> | undefined) ?? new Map<string, TableState>();
  context.session.set(STATE, states);
  const shared = await openDatabase(driver, config, context);
  const mirrorTarget: MirrorTarget = {
    database: shared.value,
    dialect,
    tableFor: (source) => (isMirror(config) ? mirrorTableName(source, dialect) : parseTableName(config.table, "table")),
  };
  if (writesColumns(config) && !isTemplated(config)) mirrorTargets(context).add(mirrorTarget);
  const release = (): Promise<void> => {
    mirrorTargets(context).delete(mirrorTarget);
    return shared.release();
  };
  const open = (table: TableName) =>
    openTable(
      { config, context, database: shared.value, dialect, table, target: `${target} ${table.written}`.trim(), release },
      states,
    );
  try {
    if (isMirror(config))
      return new RoutingPublisher({ target, open, release, ...bySourceTable(context, dialect, target) });
    if (isTemplated(config))
      return new RoutingPublisher({ target, open, release, ...byTemplate(config.table!, context, target) });
    const publisher = open(config.table == null ? { table: "", written: "" } : parseTableName(config.table, "table"));
    await publisher.validate(context.signal, writesColumns(config) && config.auto_create_table === true);
    return publisher;
  } catch (error) {
    await release();
    throw error;
  }
}

function bySourceTable(context: OpenContext, dialect: string, target: string): Routing {
  const tables = new Map<string, TableName>();
  const sources = new Map<string, string>();
  const tableOf = (source: string | undefined): TableName => {
    if (source === undefined) throw errors.NO_DESTINATION({ target });
    let table = tables.get(source);
    if (table) return table;
    table = mirrorTableName(source, dialect);
    const key = dialect === "sqlite" ? table.written.toLowerCase() : table.written;
    const other = sources.get(key);
    if (other !== undefined) throw errors.SAME_DESTINATION({ target, table: table.written, sources: [other, source] });
    sources.set(key, source);
    tables.set(source, table);
    return table;
  };
  return {
    resolve: (batch, index) => tableOf(batch.metadata(index).get(CHANGE_METADATA.table)),
    expected: async () =>
      (await context.describeInput()).map((description) => [tableOf(description.name), description]),
  };
}

function byTemplate(template: string, context: OpenContext, target: string): Routing {
  const literal = template.replace(/\$\{[^}]*\}/g, "x");
  // The name of a source table includes its schema. Any other value must stay within the schema of the template.
  const mayQualify = template.includes(`\${metadata:${CHANGE_METADATA.table}}`) || literal.includes(".");
  const destination = new Destination(template, { clock: context.clock, target }, (name) => {
    const table = tryParseTableName(name);
    if (!table || (table.schema !== undefined && !mayQualify)) return "a value contains a dot or a quote";
    if (RESERVED.test(table.table) || RESERVED.test(table.schema ?? "")) return "the name is reserved";
    return Buffer.byteLength(table.table) > 63 ? "the name is longer than 63 bytes" : undefined;
  });
  return {
    resolve: (batch, index) => parseTableName(destination.resolve(batch, index), "table"),
    expected: async () => [],
  };
}
