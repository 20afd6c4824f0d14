/** The effect of a logged statement on rows. */
export type StatementKind =
  | { readonly kind: "begin" | "commit" | "rollback" | "savepoint" | "xa" | "rows" | "other" }
  | { readonly kind: "truncate"; readonly schema: string | undefined; readonly table: string }
  | { readonly kind: "partition" };

const COMMENTS = /^(?:\s+|\/\*(?!!)[\s\S]*?\*\/|#[^\n]*(?:\n|$)|--\s[^\n]*(?:\n|$))+/;
const NAME = "(?:`((?:[^`]|``)+)`|([^\\s.`;]+))";
const TRUNCATE = new RegExp(`^truncate\\s+(?:table\\s+)?${NAME}(?:\\s*\\.\\s*${NAME})?`, "i");
const IDENTIFIER = '(`(?:[^`]|``)+`|"(?:[^"]|"")+"|[\\w$\\u0080-\\uffff]+)';
const IDENTIFIERS = new RegExp(`${IDENTIFIER}(?:\\s*\\.\\s*${IDENTIFIER})?`, "g");
const REPLACES_TABLE = /^(?:(?:drop|rename|create\s+or\s+replace)\s+table|alter\s[\s\S]*\brename\s+(?!index|key))/i;
const PARTITION = /^alter\s[\s\S]*\b(?:truncate|drop|exchange|discard|import)\s+(?:partition|tablespace)\b/i;

/** Classifies a statement by its first words. */
export function statementKind(sql: string): StatementKind {
  const text = sql.replace(COMMENTS, "");
  const [word = ""] = /^[a-z]+/i.exec(text) ?? [];
  switch (word.toLowerCase()) {
    case "begin":
      return { kind: "begin" };
    case "commit":
      return { kind: "commit" };
    case "rollback":
      return { kind: /^rollback\s+to\b/i.test(text) ? "savepoint" : "rollback" };
    case "xa":
      return { kind: /^xa\s+start\b/i.test(text) ? "begin" : "xa" };
    case "insert":
    case "update":
    case "delete":
    case "replace":
    case "load":
    case "with":
      return { kind: "rows" };
    case "truncate": {
      const [, quotedA, plainA, quotedB, plainB] = TRUNCATE.exec(text) ?? [];
      const first = nameOf(quotedA, plainA);
      const second = nameOf(quotedB, plainB);
      if (first === undefined) return { kind: "other" };
      return { kind: "truncate", schema: second === undefined ? undefined : first, table: second ?? first };
    }
    case "alter":
      return PARTITION.test(text) ? { kind: "partition" } : { kind: "other" };
    default:
      return { kind: "other" };
  }
}

/** Whether a DDL statement can remove or replace the rows of the tables, or of the whole schema, that it names. */
export function replacesRows(sql: string): "table" | "schema" | undefined {
  const text = sql.replace(COMMENTS, "");
  if (/^(?:drop|create\s+or\s+replace)\s+(?:database|schema)\b/i.test(text)) return "schema";
  return REPLACES_TABLE.test(text) || PARTITION.test(text) ? "table" : undefined;
}

/** Treats every identifier of a statement as a possible table name. */
export function tablesIn(sql: string, defaultSchema: string): { readonly schema: string; readonly table: string }[] {
  const unquoted = (name: string): string => name.slice(1, -1).replaceAll(name[0]! + name[0]!, name[0]!);
  const plain = (name: string): string => (/^[`"]/.test(name) ? unquoted(name) : name);
  return Array.from(sql.matchAll(IDENTIFIERS), ([, first = "", second]) =>
    second === undefined
      ? { schema: defaultSchema, table: plain(first) }
      : { schema: plain(first), table: plain(second) },
  );
}

function nameOf(quoted: string | undefined, plain: string | undefined): string | undefined {
  return quoted === undefined ? plain : quoted.replaceAll("``", "`");
}
