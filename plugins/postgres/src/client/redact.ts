/** The relevant fields of a server error, as the driver reports it. */
export interface ServerErrorFields {
  /** SQLSTATE. */
  readonly code: string;
  readonly message: string;
  readonly severity?: unknown;
  readonly detail?: unknown;
  readonly where?: unknown;
  readonly routine?: unknown;
  readonly position?: unknown;
  readonly internalQuery?: unknown;
  readonly schema?: unknown;
  readonly table?: unknown;
  readonly column?: unknown;
  readonly dataType?: unknown;
  readonly constraint?: unknown;
  /** The rejected statement, without row values, if the server reports no position in it. */
  readonly statement?: unknown;
}

const MASK = "…";
/** After these words, the server quotes a name rather than a value. */
const NAMED =
  /(?:^|[ (])(?:attribute|collation|columns?|configuration|constraint|cursor|database|dictionary|domain|encoding|enum|extension|function|host|index|language|method|option|parameter|partition|plugin|policy|portal|procedure|publication|relation|role|rule|schema|sequence|server|slot|statement|subscription|table|tablespace|trigger|type|user|view) $/;
/** Precedes a word of the user's statement. */
const STATEMENT_TOKEN = /\bat or near $/;
/** Errors whose name may be a row value (regclass, regtype and similar) unless the statement contains it. */
const MAY_BE_VALUE = /^(?:3F000|42704|42883|42P01|42725)$/;
/** Kinds of objects that no value type refers to. */
const NAMES_NO_VALUE =
  /^(?:access method|constraint|extension|index|operator class|publication|replication origin|replication slot|server|subscription|tablespace|trigger|unrecognized configuration parameter)\b/;
/** Routines that raise user-defined messages, including those of PL/v8 and PL/Java. */
const USER_ROUTINE = /^(?:exec_stmt_|PLy_|plperl_|pltcl_|throw_tcl_error|plv8_|rethrow$|elogExceptionMessage)/;
const USER_STATE = /^(?:38|39)/;
/** Messages from languages other than PL/pgSQL and SQL may be user-defined. */
const USER_CONTEXT = /^(?:in )?PL\/(?!pgSQL )/i;
/** The SQLSTATE of internal errors, and of functions that set none. */
const INTERNAL = "XX000";
const KNOWN_INTERNAL =
  /^(?:cache lookup failed for [a-z ]+ \d+|could not open relation with OID \d+|invalid memory alloc request size \d+|tuple (?:already updated by self|concurrently (?:deleted|updated)))$/;
/** English severities. Only the format of English messages is known. */
const ENGLISH = /^(?:ERROR|FATAL|PANIC)$/;
/** Spanish and Japanese also use the severity ERROR. */
const NOT_ENGLISH = /[^\p{ASCII}]/u;
/** The bytes of a value in an encoding error. */
const BYTES = /\b0x[0-9a-f]{2}(?: 0x[0-9a-f]{2})*/gi;
const ANY_QUOTE = /["«»„“”‹›「」『』].*["«»„“”‹›「」『』]/s;

/** Distinguishes a SQLSTATE from a system error code such as EPIPE. */
export function isSqlState(code: unknown): code is string {
  return typeof code === "string" && /^(?=.*\d)[0-9A-Z]{5}$/.test(code);
}

/**
 * Formats a server error without row values: the message with quoted values masked, the object names and the SQLSTATE.
 * Only the key columns are kept from the detail.
 */
export function redactServerError(error: ServerErrorFields): string {
  const { code, schema, table, column, dataType, constraint } = error;
  const summary = summaryOf(error);
  const details = [keyOf(error), functionOf(error)].filter((item) => item !== undefined);
  const redacted = [summary, ...details].join(" ");
  const names = [
    ["table", typeof schema === "string" && typeof table === "string" ? `${schema}.${table}` : table, table],
    ["column", column, column],
    ["type", dataType, dataType],
    ["constraint", constraint, constraint],
  ] as const;
  for (const [label, name, plain] of names)
    if (typeof name === "string" && !redacted.includes(`"${String(plain)}"`)) details.push(`${label} ${name}`);
  return `${summary} (${[...details, `SQLSTATE ${code}`].join(", ")})`;
}

function isUserDefined({ code, message, severity, routine, where }: ServerErrorFields): boolean {
  if (USER_ROUTINE.test(String(routine)) || USER_STATE.test(code)) return true;
  if (typeof where === "string" && USER_CONTEXT.test(where)) return true;
  // A fatal error occurs at login, before any row is sent.
  return code === INTERNAL && severity !== "FATAL" && !KNOWN_INTERNAL.test(message);
}

/** Ignores double-quoted names, which may contain any letters. */
function isEnglish({ message, severity }: ServerErrorFields): boolean {
  if (severity !== undefined && !ENGLISH.test(String(severity))) return false;
  return !NOT_ENGLISH.test(message.replace(/"[^"]*"/g, ""));
}

function redactLocalized({ message }: ServerErrorFields): string {
  return message
    .replace(ANY_QUOTE, MASK)
    .replace(/[:：].*/s, `: ${MASK}`)
    .replace(BYTES, MASK);
}

function redactEnglish(error: ServerErrorFields): string {
  const { code, message } = error;
  // The invalid input follows the colon.
  const colon = code.startsWith("22") ? message.indexOf(":") : -1;
  if (colon >= 0) return `${maskQuoted(message.slice(0, colon), error)}: ${MASK}`;
  if (mayBeValue(error)) return maskAll(message);
  return maskQuoted(message, error).replace(BYTES, MASK);
}

/** Masks up to the last quote of the message, because quotes within a value are not escaped. */
function maskQuoted(message: string, { internalQuery, position }: ServerErrorFields): string {
  let redacted = "";
  for (let at = 0; ; ) {
    const open = message.indexOf('"', at);
    if (open < 0) return redacted + message.slice(at);
    const before = message.slice(at, open);
    redacted += before;
    const close = message.indexOf('"', open + 1);
    const isName = NAMED.test(before) || (position !== undefined && STATEMENT_TOKEN.test(before));
    if (close < 0 || !isName || internalQuery !== undefined) {
      const last = message.lastIndexOf('"');
      return `${redacted}"${MASK}"${message.slice(last + 1)}`;
    }
    redacted += message.slice(open, close + 1);
    at = close + 1;
  }
}

function mayBeValue({ code, message, position, statement }: ServerErrorFields): boolean {
  if (position !== undefined || !MAY_BE_VALUE.test(code) || NAMES_NO_VALUE.test(message)) return false;
  const [, name] = /^[^":]*"([^"]*)"[^":]*$/.exec(message) ?? [];
  return name === undefined || typeof statement !== "string" || !namesIn(statement).has(name);
}

/** Returns the statement's identifiers as the server spells them, with and without qualifiers. */
function namesIn(statement: string): ReadonlySet<string> {
  const names = new Set<string>();
  for (const [chain] of statement.matchAll(
    /(?:"(?:[^"]|"")*"|[\p{L}\p{N}_$]+)(?:\.(?:"(?:[^"]|"")*"|[\p{L}\p{N}_$]+))*/gu,
  )) {
    const parts = [...chain.matchAll(/"((?:[^"]|"")*)"|[^".]+/g)].map(
      ([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.toLowerCase(),
    );
    names.add(parts.join("."));
    for (const part of parts) names.add(part);
  }
  return names;
}

function maskAll(message: string): string {
  const colon = message.indexOf(":");
  if (colon >= 0) return `${message.slice(0, colon)}: ${MASK}`;
  return message.replace(/".*"/s, `"${MASK}"`);
}

/** Returns the key columns and the kind of violation. */
function keyOf({ detail }: ServerErrorFields): string | undefined {
  if (typeof detail !== "string") return undefined;
  const key =
    /^Key \((.*?)\)=\(.*\) ((?:already exists|is duplicated|is (?:not present in|still referenced from) table ".*")\.)$/s;
  const [, columns, end] = key.exec(detail) ?? [];
  if (columns !== undefined) return `key (${columns})=(${MASK}) ${end!.slice(0, -1)}`;
  const [, excluded] = /^Key \((.*?)\)=\(.* conflicts with /s.exec(detail) ?? [];
  if (excluded !== undefined) return `key (${excluded})=(${MASK}) conflicts with another one`;
  const [, partition] = /^Partition key of the failing row contains \((.*?)\) = \(/.exec(detail) ?? [];
  return partition === undefined ? undefined : `partition key (${partition})`;
}

/** Returns the function that raised the error. Later lines of the context quote statements and rows. */
function functionOf({ where }: ServerErrorFields): string | undefined {
  if (typeof where !== "string") return undefined;
  const [, name, line] = /^PL\/pgSQL function ([^\n]+\)) line (\d+) at [^\n]*/.exec(where) ?? [];
  return name === undefined ? undefined : `function ${name} line ${line}`;
}

function summaryOf(error: ServerErrorFields): string {
  if (isUserDefined(error)) return "a database function raised an error, whose message may contain row values";
  return isEnglish(error) ? redactEnglish(error) : redactLocalized(error);
}
