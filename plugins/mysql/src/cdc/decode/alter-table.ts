import type { SourceTable } from "@mqb/sql/unstable";
import { Tokens } from "./tokens.ts";

/** A column that `ADD` declares, or that `MODIFY` or `CHANGE` declares again under its name. */
export interface DeclaredColumn {
  readonly table: SourceTable;
  /** In lower case. */
  readonly column: string;
  readonly definition: Tokens;
}

/** What the catalog reports about a column. */
export interface ColumnFacts {
  readonly type: string;
  readonly isNullable: boolean;
  readonly isAutoIncrement: boolean;
  readonly isGenerated: boolean;
  /** Absent unless the column is a string. */
  readonly collation: string | undefined;
  readonly hasTableCollation: boolean;
}

const VALUE = "(?:= )?\\S+";
const TABLE_OPTION = [
  `(?:COMMENT|AUTO_INCREMENT|ROW_FORMAT|KEY_BLOCK_SIZE|STATS_\\w+|AVG_ROW_LENGTH|M(?:AX|IN)_ROWS|PACK_KEYS) ${VALUE}`,
  `(?:ALGORITHM|LOCK|CHECKSUM|COMPRESSION|PAGE_COMPRESS\\w+|ENCRYPT(?:ION|ED)|TABLESPACE) ${VALUE}`,
  "ENGINE (?:= )?(?:INNODB|MYISAM|ARIA)",
  // Later clauses convert columns to the table's default, and only this one can hold every character.
  "(?:DEFAULT )?(?:CHARACTER SET|CHARSET|COLLATE) (?:= )?UTF8MB4\\w*",
].join("|");
const INDEX = "INDEX|KEY|UNIQUE|FULLTEXT|SPATIAL|FOREIGN KEY|CHECK";
const IS_INDEX = new RegExp(`^(?:${INDEX}) `);
/** Clauses that keep every row and value. A changed key is detected in the catalog and in row events. */
const HARMLESS = new RegExp(
  [
    `^(?:(?:${TABLE_OPTION})(?: |$))+$`,
    `^ADD (?:CONSTRAINT (?:IF NOT EXISTS )?(?:(?!PRIMARY )\\S+ )?)?(?:${INDEX}) `,
    `^DROP (?:${INDEX}|CONSTRAINT) `,
    "^(?:ALTER|RENAME) (?:INDEX|KEY|CHECK|CONSTRAINT) ",
    "^ALTER .* (?:(?:SET|DROP) DEFAULT|SET (?:IN)?VISIBLE)\\b",
    "^(?:ENABLE|DISABLE) KEYS$",
    "^(?:ADD|ANALYZE|CHECK|OPTIMIZE|REBUILD|COALESCE) PARTITION\\b",
    "^(?:PARTITION BY|REMOVE PARTITIONING|ORDER BY|WITH(?:OUT)? VALIDATION)\\b",
    // FORCE, or the next name in the list of the previous clause.
    "^\\S+(?: ASC| DESC)?$",
  ].join("|"),
);
/** In the definition of a new column: existing rows get a value other than NULL. */
const FILLS_ROWS = /(?:^| )(?:NOT NULL|DEFAULT(?! NULL\b)|AS|AUTO_INCREMENT|SERIAL|(?<!UNIQUE )KEY|VERSIONING)(?: |$)/;
/** The attributes of a column that do not affect its stored values, and those that `keepsValues` compares. */
const PLAIN_ATTRIBUTES =
  /^(?:(?:(?:NOT )?NULL|AUTO_INCREMENT|FIRST|(?:AFTER|COMMENT|COLLATE|CHARSET|CHARACTER SET) \S+|(?:DEFAULT|ON UPDATE) (?:- )?\S+(?: \. \d+| \(\)| ')?)(?: |$))*$/;
/** Results of `readType` that the catalog repeats literally. */
const LITERAL_TYPE =
  /^(?:(?:TINY|SMALL|MEDIUM|BIG)?INT |(?:VAR)?CHAR \d|DECIMAL \d+ ,|(?:(?:TINY|MEDIUM|LONG)?TEXT|DATE|DATETIME) {2})/;
const TYPE_ALIASES: Readonly<Record<string, string>> = {
  INTEGER: "INT",
  BOOL: "TINYINT",
  BOOLEAN: "TINYINT",
  NUMERIC: "DECIMAL",
};

/** Whether a clause of `ALTER TABLE` is known to leave all rows and columns as they are. */
export function isHarmless(clause: Tokens): boolean {
  return HARMLESS.test(clause.outline);
}

/** Returns `undefined` unless the clause only adds columns that are NULL in the existing rows. */
export function emptyColumnsIn(clause: Tokens, table: SourceTable): DeclaredColumn[] | undefined {
  const tokens = clause.copy();
  if (!tokens.accept("ADD")) return undefined;
  tokens.accept("COLUMN");
  tokens.accept("IF NOT EXISTS");
  const added: DeclaredColumn[] = [];
  for (const definition of (tokens.group()?.clauses() ?? [tokens]).filter((item) => !IS_INDEX.test(item.outline))) {
    const column = definition.name();
    if (column === undefined || FILLS_ROWS.test(definition.outline)) return undefined;
    added.push({ table, column: column.toLowerCase(), definition });
  }
  return added;
}

/** Returns `undefined` for any other clause, including one that renames the column. */
export function redefinitionIn(clause: Tokens, table: SourceTable): DeclaredColumn | undefined {
  const definition = clause.copy();
  const verb = definition.accept("MODIFY", "CHANGE");
  if (!verb) return undefined;
  definition.accept("COLUMN");
  definition.accept("IF EXISTS");
  const column = definition.name();
  if (column === undefined || (verb === "CHANGE" && definition.name() !== column)) return undefined;
  return { table, column: column.toLowerCase(), definition };
}

/** Whether a definition differs from the column only in its comment, its default or its position. */
export function keepsValues(definition: Tokens, column: ColumnFacts): boolean {
  const tokens = definition.copy();
  if (column.isGenerated || readType(tokens) !== readType(Tokens.of(column.type))) return false;
  const attributes = tokens.outline;
  return (
    PLAIN_ATTRIBUTES.test(attributes) &&
    attributes.includes("NOT NULL") !== column.isNullable &&
    attributes.includes("AUTO_INCREMENT") === column.isAutoIncrement &&
    keepsCharset(tokens, column)
  );
}

/** Whether the catalog shows that the column no longer has the type that it was declared with. */
export function hasOtherType(definition: Tokens, column: ColumnFacts): boolean {
  const declared = readType(definition.copy());
  return LITERAL_TYPE.test(declared) && declared !== readType(Tokens.of(column.type));
}

function readType(tokens: Tokens): string {
  const written = tokens.next();
  const name = TYPE_ALIASES[written] ?? written;
  const size = tokens.group()?.text;
  // The display width of an integer does not limit its values.
  return [name, name.endsWith("INT") ? "" : size, tokens.accept("UNSIGNED"), tokens.accept("ZEROFILL")].join(" ");
}

function keepsCharset(attributes: Tokens, { collation, hasTableCollation }: ColumnFacts): boolean {
  if (collation === undefined) return true;
  if (!attributes.skipPast("CHARACTER SET", "CHARSET", "COLLATE")) return hasTableCollation;
  return attributes.name()?.toLowerCase().split("_")[0] === collation.split("_")[0];
}
