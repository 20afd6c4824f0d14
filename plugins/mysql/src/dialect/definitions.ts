import {
  type ColumnRule,
  type Constraint,
  type Definitions,
  qualifiedName,
  referentialActions,
  type SqlDatabase,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";
import { quoteName } from "../literal.ts";

const NAME = '`(?:[^`]|``)+`|"(?:[^"]|"")+"';
const STRING = String.raw`'(?:[^'\\]|''|\\.)*'`;
/** MySQL indexes only a prefix of a long column, as in `body`(20), where other systems index all of it. */
const PART = String.raw`(?:${NAME})(?:\(\d+\))?(?: DESC)?`;
const LIST = `${PART}(?:, ?${PART})*`;
const COLUMN = new RegExp(`^(${NAME}) (.*)`);
/** An index with an expression has no list of columns. */
const UNIQUE = new RegExp(String.raw`^(?:PRIMARY KEY|UNIQUE KEY (${NAME})) (\((?:(${LIST})\))?.*)`);
const CHECK = new RegExp(`^CONSTRAINT (${NAME}) (CHECK .*)`);
const FOREIGN_KEY = new RegExp(
  String.raw`^CONSTRAINT (${NAME}) (FOREIGN KEY \((${LIST})\) REFERENCES (?:(${NAME})\.)?(${NAME}) \((${LIST})\).*)`,
);
/** What may follow a default in the definition of a column. */
const AFTER_DEFAULT = / (?:ON UPDATE|COMMENT|CHECK|INVISIBLE|WITHOUT SYSTEM|\/\*)|$/;

const unquote = (name: string): string => name.slice(1, -1).replaceAll(name.charAt(0).repeat(2), name.charAt(0));
const namesIn = (list = ""): string[] => (list.match(new RegExp(NAME, "g")) ?? []).map(unquote);

/** MySQL and MariaDB spell defaults differently in `information_schema`, but alike in SHOW CREATE TABLE. */
export async function readDefinitions(database: SqlDatabase, name: TableName): Promise<Definitions> {
  const [[, statement = ""] = []] = await textRows(database, `SHOW CREATE TABLE ${qualifiedName(name, quoteName)}`);
  const lines = statement.split("\n").map((line) => line.trim().replace(/,$/, ""));
  return {
    rules: lines.flatMap((line) => parseRule(line) ?? []),
    constraints: lines.flatMap((line) => parseConstraint(line, name) ?? []),
  };
}

function parseRule(line: string): ColumnRule | undefined {
  const [, quoted, definition = ""] = COLUMN.exec(line) ?? [];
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

function parseConstraint(line: string, child: TableName): Constraint | undefined {
  const unique = UNIQUE.exec(line);
  if (unique) {
    const [, name, parts, list] = unique;
    const definition = `${name ? "UNIQUE" : "PRIMARY KEY"} ${parts}`;
    return { kind: "unique", name: name ? unquote(name) : `${child.table}_pkey`, columns: namesIn(list), definition };
  }

  const [, check, clause = ""] = CHECK.exec(line) ?? [];
  if (check) return { kind: "check", name: unquote(check), columns: [], definition: clause };

  const [, name, definition = "", columns, database, parent = "", keys] = FOREIGN_KEY.exec(line) ?? [];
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
      actions: referentialActions(definition),
    },
  };
}
