import { Destination, type MessageBatch, type OpenContext } from "@mqb/sdk";
import { CHANGE_METADATA, changeToApply, isOneTimeCopy } from "@mqb/sdk/tables";
import type { SqlDatabase } from "../contract/database.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { SchemaDialect } from "../contract/schema-dialect.ts";
import { changeMetadata } from "../copy-pipe.ts";
import { errors, invalidConfig, rejected } from "../errors.ts";
import type { SqlxConfig } from "../options/config.ts";
import { mirrorTableName, parseTableName, type TableName, tryParseTableName } from "../options/table-name.ts";
import { changeModeOf } from "./mode.ts";
import { warnOfRepeatedCopy } from "./repeated-copy.ts";
import type { RoutingSetup } from "./routing-publisher.ts";
import { nameProblem } from "./schema/names.ts";
import type { TableRegistry } from "./schema/registry.ts";

/** A message must not be able to address system catalogs or mqb's own tables. */
const RESERVED =
  /^(?:pg_|information_schema$|sqlite_|mqb_(?:state|applied_changes|cursors_|positions|tables|load_|outbox_generations|rebuilt|switchovers))/i;

/** Chooses the table of each message, for a sink with several tables. */
export type Routing = Pick<RoutingSetup, "resolve" | "expected" | "prepare" | "tableOf">;
/** Returns why a message must not address a table. */
type TableValidator = (name: TableName) => string | undefined;

export function tableValidator(dialect: SchemaDialect): TableValidator {
  return ({ table, schema = table }) => {
    if (RESERVED.test(table) || RESERVED.test(schema)) return "the name is reserved";
    return nameProblem(table, dialect) ?? nameProblem(schema, dialect);
  };
}

/** Writes each message to the table that is named after its source table. */
export function bySourceTable(
  config: SqlxConfig,
  context: OpenContext,
  registry: TableRegistry,
  dialect: Dialect,
  target: string,
  validate: TableValidator,
): Routing {
  const mode = changeModeOf(config, context);
  const hasSchemas = dialect.namespaces === "schemas" && config.schema == null;
  const tables = new Map<string, TableName>();
  const sources = new Map<string, string>();
  // The tables of a CDC input are part of the configuration. With any other input, a sender chooses them.
  const isForwarded = !context.routeInput?.changes || context.routeInput.forwardsChanges === true;
  const keyOf = ({ written }: TableName): string =>
    dialect.tableCase === "insensitive" ? written.toLowerCase() : written;
  /** Without schemas, several source tables have one name. The first keeps the table, also after a restart. */
  const claimTables = async (batch: MessageBatch): Promise<void> => {
    for (let index = 0; index < batch.length; index++) {
      const source = batch.metadata(index).get(CHANGE_METADATA.table);
      if (source === undefined || tables.has(source)) continue;
      const table = mirrorTableName(source, dialect, config.schema);
      const key = keyOf(table);
      if (sources.has(key) || validate(table) !== undefined) continue;
      sources.set(key, await registry.claim({ ...table, table: key }, source));
    }
  };
  const tableOf = (source: string | undefined): TableName => {
    if (source === undefined) throw errors.NO_DESTINATION({ target });
    let table = tables.get(source);
    if (table) return table;
    table = mirrorTableName(source, dialect, config.schema);
    const reason = isForwarded ? validate(table) : undefined;
    if (reason) throw invalidDestination(target, reason);
    const key = keyOf(table);
    const other = sources.get(key) ?? source;
    if (other !== source && isForwarded)
      throw invalidDestination(
        target,
        `${table.written} already receives the changes of ${other}, not of ${source}; set table to write them to this or another table`,
      );
    if (other !== source)
      throw invalidConfig(`${other} and ${source} would both be written to the table ${table.written} of ${target}`, {
        hint:
          config.schema == null
            ? "mirror each schema into a database of its own"
            : "remove schema from the target, or exclude one of the tables, as in tables=*.*,!SCHEMA.TABLE",
      });
    sources.set(key, source);
    tables.set(source, table);
    return table;
  };
  return {
    tableOf,
    prepare: isForwarded && mode === "apply" && !hasSchemas ? claimTables : undefined,
    resolve(batch, index) {
      const metadata = changeMetadata(batch, index);
      if (mode === "reject") changeToApply(metadata, mode);
      const source = metadata.get(CHANGE_METADATA.table);
      if (source !== undefined) return tableOf(source);
      throw invalidDestination(target, `it has no metadata ${CHANGE_METADATA.table}, and table is not set`);
    },
    expected: async () =>
      (isForwarded ? [] : await context.tables.describeInput()).map((description) => [
        tableOf(description.name),
        description,
      ]),
  };
}

function invalidDestination(target: string, reason: string): Error {
  return rejected(`the message names no valid table of ${target}: ${reason}`);
}

/** Writes each message to the table that the template in `table` names. */
export function byTemplate(
  config: SqlxConfig,
  context: OpenContext,
  database: SqlDatabase,
  validate: TableValidator,
): Routing {
  const template = config.table ?? "";
  const { target } = database;
  const literal = template.replace(/\$\{[^}]*\}/g, "x");
  // The name of a source table includes its schema. Any other value must stay within the schema of the template.
  const mayQualify = template.includes(`\${metadata:${CHANGE_METADATA.table}}`) || literal.includes(".");
  const destination = new Destination(template, { clock: context.clock, target }, (name) => {
    const table = tryParseTableName(name);
    if (!table || (table.schema !== undefined && !mayQualify)) return "a value contains a dot or a quote";
    return validate(table);
  });
  const resolve: Routing["resolve"] = (batch, index) => parseTableName(destination.resolve(batch, index), "table");
  return {
    resolve,
    prepare: isOneTimeCopy(context)
      ? (batch) => warnOfRepeatedCopy({ config, context, database }, batch, resolve)
      : undefined,
    expected: async () => [],
  };
}
