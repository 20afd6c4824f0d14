/** Reads the parts of table definitions that a mirror does not copy. */
import { type Dialect, qualifiedName, type TableName } from "@mqb/sql";
import { type OpenDatabase, textRows } from "../verify/databases.ts";

/** How the server fills a column that an insert omits. */
export interface ColumnRule {
  readonly column: string;
  readonly kind: "default" | "generated" | "counter";
  /** In the dialect of its database. Empty for a counter, and for a generated column of SQLite. */
  readonly expression: string;
  /** The column's whole definition, for another database of the same dialect. */
  readonly definition: string;
}

export interface Constraint {
  readonly kind: "unique" | "foreign key" | "check" | "exclusion";
  readonly name: string;
  /** Empty unless it is a foreign key, or makes the plain values of these columns unique in all rows. */
  readonly columns: readonly string[];
  /** For another database of the same dialect: the text after `ADD CONSTRAINT name`, or after `ON table` for an index. */
  readonly definition: string;
  readonly isIndex?: boolean;
  readonly parent?: { readonly table: TableName; readonly columns: readonly string[]; readonly actions: string };
}

export interface Definitions {
  readonly rules: readonly ColumnRule[];
  readonly constraints: readonly Constraint[];
}

/** The default of a domain is part of the type, which a table that mqb creates does not have. */
const POSTGRES_RULES = `
SELECT attname, kind, expression, format_type(atttypid, atttypmod)
  || CASE attgenerated WHEN '' THEN '' ELSE format(' GENERATED ALWAYS AS (%s)', expression) END
  || CASE attgenerated WHEN 's' THEN ' STORED' ELSE '' END
FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum,
LATERAL (SELECT coalesce(pg_get_expr(adbin, adrelid), t.typdefault) AS expression,
  CASE WHEN attidentity <> '' THEN 'counter' WHEN attgenerated <> '' THEN 'generated' ELSE 'default' END AS kind) rule
WHERE attrelid = CAST(? AS text)::regclass AND attnum > 0 AND NOT attisdropped AND (attidentity <> '' OR expression !~ '^NULL(::|$)')
ORDER BY attnum`;

const columnNames = (table: string, numbers: string): string => `(
  SELECT coalesce(json_agg(attname ORDER BY n), '[]') FROM unnest(${numbers}) WITH ORDINALITY AS u(number, n)
  JOIN pg_attribute ON attrelid = ${table} AND attnum = u.number)`;

/** A foreign key to a partitioned table is repeated for its partitions. */
const POSTGRES_CONSTRAINTS = `
WITH subject AS (SELECT CAST(? AS text)::regclass AS relation)
SELECT CASE contype WHEN 'f' THEN 'foreign key' WHEN 'c' THEN 'check' WHEN 'x' THEN 'exclusion' ELSE 'unique' END, conname::text,
  CASE WHEN contype IN ('c', 'x') THEN '[]' ELSE ${columnNames("conrelid", "conkey")} END, pg_get_constraintdef(k.oid), false,
  n.nspname, p.relname, ${columnNames("confrelid", "confkey")}
FROM subject JOIN pg_constraint k ON conrelid = relation
LEFT JOIN pg_class p ON p.oid = confrelid LEFT JOIN pg_namespace n ON n.oid = p.relnamespace
WHERE contype IN ('p', 'u', 'f', 'c', 'x') AND conparentid = 0
UNION ALL
SELECT 'unique', c.relname::text,
  CASE WHEN indpred IS NULL AND indexprs IS NULL THEN ${columnNames("indrelid", "(indkey::int2[])[0:indnkeyatts - 1]")} ELSE '[]' END,
  substring(pg_get_indexdef(indexrelid) FROM ' (USING .*)'), true, NULL, NULL, NULL
FROM subject JOIN pg_index ON indrelid = relation JOIN pg_class c ON c.oid = indexrelid
WHERE indisunique AND indisvalid AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid AND contype IN ('p', 'u'))
ORDER BY 1 DESC, 2`;

const ACTIONS = / ON (?:DELETE|UPDATE) (?:CASCADE|SET NULL|SET DEFAULT|RESTRICT)/g;

const actionsOf = (definition: string): string => definition.match(ACTIONS)?.join("") ?? "";

async function postgresDefinitions(side: OpenDatabase, table: string): Promise<Definitions> {
  const rules = (await textRows(side, POSTGRES_RULES, table)).map(
    ([column = "", kind, expression = "", definition = ""]) => ({
      column,
      kind: kind as ColumnRule["kind"],
      expression,
      definition,
    }),
  );

  const constraints = (await textRows(side, POSTGRES_CONSTRAINTS, table)).map(
    ([kind, name = "", columns = "", definition = "", isIndex, schema = "", parent, keys = ""]): Constraint => {
      const constraint = {
        kind: kind as Constraint["kind"],
        name,
        columns: JSON.parse(columns) as string[],
        definition,
        isIndex: isIndex === "t",
      };
      if (!parent) return constraint;

      const referenced = { schema, table: parent, written: `${schema}.${parent}` };
      const actions = actionsOf(definition);
      return { ...constraint, parent: { table: referenced, columns: JSON.parse(keys) as string[], actions } };
    },
  );
  return { rules, constraints };
}

const NAME = '`(?:[^`]|``)+`|"(?:[^"]|"")+"';
const STRING = String.raw`'(?:[^'\\]|''|\\.)*'`;
/** MySQL indexes only a prefix of a long column, as in `body`(20), where other systems index all of it. */
const PART = String.raw`(?:${NAME})(?:\(\d+\))?(?: DESC)?`;
const LIST = `${PART}(?:, ?${PART})*`;
const MYSQL_COLUMN = new RegExp(`^(${NAME}) (.*)`);
/** An index with an expression has no list of columns. */
const MYSQL_UNIQUE = new RegExp(String.raw`^(?:PRIMARY KEY|UNIQUE KEY (${NAME})) (\((?:(${LIST})\))?.*)`);
const MYSQL_CHECK = new RegExp(`^CONSTRAINT (${NAME}) (CHECK .*)`);
const MYSQL_FOREIGN_KEY = new RegExp(
  String.raw`^CONSTRAINT (${NAME}) (FOREIGN KEY \((${LIST})\) REFERENCES (?:(${NAME})\.)?(${NAME}) \((${LIST})\).*)`,
);
/** What may follow a default in the definition of a column. */
const AFTER_DEFAULT = / (?:ON UPDATE|COMMENT|CHECK|INVISIBLE|WITHOUT SYSTEM|\/\*)|$/;

const unquote = (name: string): string => name.slice(1, -1).replaceAll(name.charAt(0).repeat(2), name.charAt(0));
const namesIn = (list = ""): string[] => (list.match(new RegExp(NAME, "g")) ?? []).map(unquote);

/** MySQL and MariaDB spell defaults differently in `information_schema`, but alike in SHOW CREATE TABLE. */
async function mysqlDefinitions(side: OpenDatabase, table: string, name: TableName): Promise<Definitions> {
  const [[, statement = ""] = []] = await textRows(side, `SHOW CREATE TABLE ${table}`);
  const lines = statement.split("\n").map((line) => line.trim().replace(/,$/, ""));
  return {
    rules: lines.flatMap((line) => mysqlRule(line) ?? []),
    constraints: lines.flatMap((line) => mysqlConstraint(line, name) ?? []),
  };
}

function mysqlRule(line: string): ColumnRule | undefined {
  const [, quoted, definition = ""] = MYSQL_COLUMN.exec(line) ?? [];
  if (quoted === undefined) return undefined;
  const rule = { column: unquote(quoted), definition };

  // A label, a default or a comment can contain any keyword.
  const code = definition.replace(new RegExp(`${STRING}|${NAME}`, "g"), (text) => "_".repeat(text.length));
  const [from, to] = / GENERATED ALWAYS AS \((.*)\) (?:STORED|VIRTUAL)/d.exec(code)?.indices?.[1] ?? [];
  if (from !== undefined) return { ...rule, kind: "generated", expression: definition.slice(from, to) };
  if (code.includes(" AUTO_INCREMENT")) return { ...rule, kind: "counter", expression: "" };

  const start = / DEFAULT (?!NULL\b)()/d.exec(code)?.indices?.[1]?.[0];
  if (start === undefined) return undefined;
  const end = start + code.slice(start).search(AFTER_DEFAULT);
  return { ...rule, kind: "default", expression: definition.slice(start, end) };
}

function mysqlConstraint(line: string, child: TableName): Constraint | undefined {
  const unique = MYSQL_UNIQUE.exec(line);
  if (unique) {
    const [, name, parts, list] = unique;
    const definition = `${name ? "UNIQUE" : "PRIMARY KEY"} ${parts}`;
    return { kind: "unique", name: name ? unquote(name) : `${child.table}_pkey`, columns: namesIn(list), definition };
  }

  const [, check, clause = ""] = MYSQL_CHECK.exec(line) ?? [];
  if (check) return { kind: "check", name: unquote(check), columns: [], definition: clause };

  const [, name, definition = "", columns, database, parent = "", keys] = MYSQL_FOREIGN_KEY.exec(line) ?? [];
  if (name === undefined) return undefined;
  const referenced = { schema: database ? unquote(database) : (child.schema ?? ""), table: unquote(parent) };
  return {
    kind: "foreign key",
    name: unquote(name),
    columns: namesIn(columns),
    definition,
    parent: {
      table: { ...referenced, written: `${referenced.schema}.${referenced.table}` },
      columns: namesIn(keys),
      actions: actionsOf(definition),
    },
  };
}

/** A single INTEGER key is the rowid, which SQLite generates. */
const SQLITE_RULES = `
WITH columns AS (SELECT * FROM pragma_table_xinfo(?))
SELECT * FROM (
  SELECT name, CASE WHEN hidden IN (2, 3) THEN 'generated'
    WHEN type LIKE 'integer' AND pk = 1 AND (SELECT max(pk) FROM columns) = 1 THEN 'counter'
    WHEN upper(dflt_value) <> 'NULL' THEN 'default' END AS kind, dflt_value
  FROM columns) WHERE kind IS NOT NULL`;

const SQLITE_CONSTRAINTS = `
SELECT 'foreign key', id, json_group_array("from") FROM pragma_foreign_key_list(?) GROUP BY id
UNION ALL SELECT 'unique', i.name, CASE WHEN i.partial OR count(c.name) < count(*) THEN '[]' ELSE json_group_array(c.name) END
FROM pragma_index_list(?) i, pragma_index_info(i.name) c WHERE i."unique" GROUP BY i.name`;

/** SQLite is never the source of a mirror, so the definitions themselves are not needed. */
async function sqliteDefinitions(side: OpenDatabase, _sql: string, { table }: TableName): Promise<Definitions> {
  const rules = await textRows(side, SQLITE_RULES, table);
  const constraints = await textRows(side, SQLITE_CONSTRAINTS, table, table);
  return {
    rules: rules.map(([column = "", kind, expression = ""]) => ({
      column,
      kind: kind as ColumnRule["kind"],
      expression,
      definition: "",
    })),
    constraints: constraints.map(([kind, name = "", columns = ""]) => ({
      kind: kind as Constraint["kind"],
      name,
      columns: JSON.parse(columns) as string[],
      definition: "",
    })),
  };
}

const READERS: Readonly<Record<Dialect, (side: OpenDatabase, sql: string, name: TableName) => Promise<Definitions>>> = {
  postgres: postgresDefinitions,
  mysql: mysqlDefinitions,
  sqlite: sqliteDefinitions,
};

export async function readDefinitions(side: OpenDatabase, name: TableName): Promise<Definitions> {
  const { quote } = await side.database.schemaDialect();
  return READERS[side.dialect](side, qualifiedName(name, quote), name);
}
