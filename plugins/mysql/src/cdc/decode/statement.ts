import type { SourceTable } from "@mqb/sql/unstable";
import { type DeclaredColumn, emptyColumnsIn, isHarmless, redefinitionIn } from "./alter-table.ts";
import { type Cascade, cascadesIn, droppedKeyIn } from "./foreign-keys.ts";
import { UNREADABLE } from "./query-event.ts";
import type { Tokens } from "./tokens.ts";

/** A statement that was logged instead of the rows that it wrote. */
export interface Write {
  readonly kind: "write";
  /** The tables or views that it may write directly. */
  readonly tables: readonly SourceTable[];
  /** It neither updates nor deletes rows of `tables`. */
  readonly onlyInserts: boolean;
  /** All its identifiers, which include the routines that it calls. */
  readonly mentions: readonly SourceTable[];
}

/** Any statement that neither writes rows nor controls a transaction. */
export interface SchemaChange {
  readonly kind: "schema";
  /** Its first words, such as `ALTER TABLE`. */
  readonly verb: string;
  /** The tables whose rows may be different afterward. */
  readonly tables: readonly SourceTable[];
  /** The rows of a table stay the same if these definitions equal the previous ones. */
  readonly redefinitions?: readonly DeclaredColumn[];
  /** New columns that are NULL in the existing rows. */
  readonly additions?: readonly DeclaredColumn[];
  readonly renames?: readonly (readonly [from: SourceTable, to: SourceTable])[];
  readonly cascades?: readonly Cascade[];
  readonly droppedKeys?: readonly { readonly child: SourceTable; readonly name: string }[];
  /** It adds or removes the rows of a partition or tablespace. */
  readonly movesRows?: boolean;
  readonly droppedSchema?: string;
  /** The schema in which it removes or replaces a trigger, view or routine. */
  readonly programSchema?: string;
}

/** The effect of a logged statement. `unreadable` may have changed any table. */
export type Statement =
  | { readonly kind: "begin" | "commit" | "rollback" | "unreadable" }
  /** `name` identifies the savepoint or the XA transaction. */
  | { readonly kind: "savepoint" | "rollback to" | "xa end" | "xa commit" | "xa rollback"; readonly name: string }
  | { readonly kind: "truncate"; readonly table: SourceTable }
  | Write
  | SchemaChange;

const UNREADABLE_STATEMENT: Statement = { kind: "unreadable" };
const HARMLESS_VERBS = new Set(["GRANT", "REVOKE", "OPTIMIZE", "FLUSH", "INSTALL", "UNINSTALL", "RELEASE", ""]);
const PROGRAMS = ["VIEW", "TRIGGER", "FUNCTION", "PROCEDURE", "PACKAGE"];
const OTHER_OBJECTS = ["INDEX", "EVENT", "USER", "ROLE", "SEQUENCE", "SERVER", "TABLESPACE", "INSTANCE"];
const MOVES_ROWS = /^(?:TRUNCATE|DROP|EXCHANGE|DISCARD|IMPORT|CONVERT) (?:PARTITION|TABLESPACE|TABLE)\b/;

/**
 * Classifies a statement by its keywords, and finds the tables that it acts on. A statement that is not recognized
 * counts as a change of every table that it mentions.
 */
export function classifyStatement(tokens: Tokens, schema: string): Statement {
  const statement = classify(tokens, schema);
  const names = statement.kind === "truncate" ? [statement.table] : [];
  if ("tables" in statement) names.push(...statement.tables);
  const isUnreadable = names.some((name) => `${name.schema}${name.table}`.includes(UNREADABLE));
  return isUnreadable ? UNREADABLE_STATEMENT : statement;
}

function classify(tokens: Tokens, schema: string): Statement {
  const verb = tokens.next();
  switch (verb) {
    case "BEGIN":
      return { kind: "begin" };
    case "COMMIT":
      return { kind: "commit" };
    case "SAVEPOINT":
      return { kind: "savepoint", name: savepointName(tokens) };
    case "ROLLBACK":
      return tokens.accept("TO") ? { kind: "rollback to", name: savepointName(tokens) } : { kind: "rollback" };
    case "XA":
      return xa(tokens);
    case "SET":
      if (!tokens.accept("STATEMENT")) return { kind: "schema", verb, tables: [] };
      return tokens.skipPast("FOR") ? classify(tokens, schema) : UNREADABLE_STATEMENT;
    case "ANALYZE":
      // MariaDB's ANALYZE also runs statements.
      tokens.accept("FORMAT = JSON");
      return /^(?:UPDATE|DELETE|INSERT|REPLACE) /.test(tokens.outline)
        ? classify(tokens, schema)
        : { kind: "schema", verb, tables: [] };
    case "TRUNCATE": {
      tokens.accept("TABLE");
      const table = tokens.table(schema);
      return table ? { kind: "truncate", table } : UNREADABLE_STATEMENT;
    }
    case "INSERT":
    case "REPLACE":
    case "LOAD":
    case "UPDATE":
    case "DELETE":
    case "WITH":
    case "SELECT":
    case "DO":
    case "CALL":
      return write(verb, tokens, schema);
    case "CREATE":
    case "ALTER":
    case "DROP":
    case "RENAME":
      return definition(verb, tokens, schema);
    default:
      return { kind: "schema", verb, tables: HARMLESS_VERBS.has(verb) ? [] : tokens.mentions(schema) };
  }
}

function savepointName(tokens: Tokens): string {
  return (tokens.name() ?? "").toLowerCase();
}

/** The server writes each transaction id in one canonical form. */
function xa(tokens: Tokens): Statement {
  if (tokens.accept("START")) return { kind: "begin" };
  if (tokens.accept("END")) return { kind: "xa end", name: tokens.text };
  if (tokens.accept("ROLLBACK")) return { kind: "xa rollback", name: tokens.text };
  return tokens.accept("COMMIT") ? { kind: "xa commit", name: tokens.text } : UNREADABLE_STATEMENT;
}

function write(verb: string, tokens: Tokens, schema: string): Statement {
  const mentions = tokens.mentions(schema);
  const onlyInserts = (verb === "INSERT" || verb === "LOAD") && !/ (?:KEY UPDATE|REPLACE INTO) /.test(tokens.outline);
  const tables = verb === "WITH" ? mentions : targetsOf(verb, tokens, schema);
  return tables ? { kind: "write", tables, onlyInserts, mentions } : UNREADABLE_STATEMENT;
}

function targetsOf(verb: string, tokens: Tokens, schema: string): readonly SourceTable[] | undefined {
  if (["SELECT", "DO", "CALL"].includes(verb)) return [];
  if (verb === "LOAD") tokens.skipPast("INTO TABLE");
  while (tokens.accept("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO"));
  const isSingle = verb === "DELETE" && tokens.accept("FROM") !== undefined;
  if (verb === "UPDATE" || verb === "DELETE") {
    const references = tokens.takeUntil(verb === "UPDATE" ? "SET" : "WHERE");
    const isJoin = /(?:^| )(?:,|\(\)|USING|\w*JOIN)(?: |$)/.test(references.outline);
    if (isJoin || (verb === "DELETE" && !isSingle)) return references.mentions(schema);
    return listOf(references.table(schema));
  }
  return listOf(tokens.table(schema));
}

function listOf(table: SourceTable | undefined): SourceTable[] | undefined {
  return table && [table];
}

function definition(action: string, tokens: Tokens, schema: string): Statement {
  const whole = tokens.copy();
  const modifiers = tokens.takeUntil("TABLE", "TABLES", "DATABASE", "SCHEMA", ...PROGRAMS, ...OTHER_OBJECTS).outline;
  const object = tokens.next();
  const replaces = modifiers.startsWith("OR REPLACE");
  const verb = `${action}${replaces ? " OR REPLACE" : ""} ${object}`.trim();
  const harmless: SchemaChange = { kind: "schema", verb, tables: [] };
  const isConditional = tokens.accept("IF EXISTS", "IF NOT EXISTS") !== undefined;
  if (object === "") return { ...harmless, tables: whole.mentions(schema) };
  if (OTHER_OBJECTS.includes(object) || modifiers.endsWith("TEMPORARY")) return harmless;
  if (PROGRAMS.includes(object)) {
    const programSchema = tokens.table(schema)?.schema ?? schema;
    return action === "CREATE" && !replaces ? harmless : { ...harmless, programSchema };
  }
  if (object === "DATABASE" || object === "SCHEMA") {
    if (action !== "DROP" && !replaces) return harmless;
    const droppedSchema = tokens.name() ?? UNREADABLE;
    return droppedSchema.includes(UNREADABLE) ? UNREADABLE_STATEMENT : { ...harmless, droppedSchema };
  }
  const effect = tableEffect(action, tokens, schema, { isConditional, ignoresErrors: modifiers.endsWith("IGNORE") });
  return effect ? { ...harmless, ...effect } : UNREADABLE_STATEMENT;
}

type Effect = Omit<SchemaChange, "kind" | "verb">;

function tableEffect(
  action: string,
  tokens: Tokens,
  schema: string,
  { isConditional, ignoresErrors }: { readonly isConditional: boolean; readonly ignoresErrors: boolean },
): Effect | undefined {
  if (action === "DROP") {
    const tables = tokens.clauses().map((clause) => clause.table(schema));
    return tables.every((table) => table !== undefined) ? { tables } : undefined;
  }
  if (action === "RENAME") return renameTables(tokens, schema);
  const table = tokens.table(schema);
  if (!table) return undefined;
  if (action === "ALTER") return alterTable(table, tokens, schema, ignoresErrors);
  // IF NOT EXISTS is logged for an existing table too. A new one has no copy, or the copy was invalidated by its DROP.
  return { tables: isConditional ? [] : [table], cascades: cascadesIn(tokens.group()?.clauses() ?? [], table) };
}

function renameTables(tokens: Tokens, schema: string): Effect | undefined {
  const renames: [SourceTable, SourceTable][] = [];
  for (const clause of tokens.clauses()) {
    const from = clause.table(schema);
    const to = clause.skipPast("TO") && clause.table(schema);
    if (!from || !to) return undefined;
    renames.push([from, to]);
  }
  return { tables: renames.flat(), renames };
}

/** @param ignoresErrors `ALTER IGNORE` deletes the rows that violate a new constraint. */
function alterTable(table: SourceTable, tokens: Tokens, schema: string, ignoresErrors: boolean): Effect | undefined {
  if (tokens.accept("WAIT", "NOWAIT") === "WAIT") tokens.next();
  const clauses = tokens.clauses();
  const tables = ignoresErrors ? [table] : [];
  const redefinitions: DeclaredColumn[] = [];
  const additions: DeclaredColumn[] = [];
  const renames: [SourceTable, SourceTable][] = [];
  const cascades = cascadesIn(clauses, table);
  const droppedKeys = clauses.flatMap((clause) => droppedKeyIn(clause) ?? []).map((name) => ({ child: table, name }));
  const movesRows = clauses.some(({ outline }) => MOVES_ROWS.test(outline));
  for (const clause of clauses.filter((candidate) => !isHarmless(candidate))) {
    const redefinition = redefinitionIn(clause, table);
    const added = emptyColumnsIn(clause, table);
    if (redefinition) redefinitions.push(redefinition);
    additions.push(...(added ?? []));
    if (redefinition || added) continue;
    tables.push(table);
    const isRename = clause.accept("RENAME COLUMN", "RENAME") === "RENAME";
    if (isRename) clause.accept("TO", "AS", "=");
    // EXCHANGE PARTITION … WITH TABLE and CONVERT … TABLE name a second table.
    else if (!clause.skipPast("TABLE")) continue;
    const other = clause.table(schema);
    if (!other) return undefined;
    tables.push(other);
    if (isRename) renames.push([table, other]);
  }
  return { tables, redefinitions, additions, renames, cascades, droppedKeys, movesRows };
}
