/** The settings of all sessions, defined once. They replace the defaults of the database and the role. */
export type Settings = Readonly<Record<string, string>>;

/** Fixes the text format of values. */
export const FORMAT_SETTINGS: Settings = {
  timezone: "UTC",
  datestyle: "ISO,MDY",
  intervalstyle: "postgres",
  bytea_output: "hex",
  extra_float_digits: "1",
  standard_conforming_strings: "on",
  array_nulls: "on",
  xmloption: "content",
};

/** A read lasts as long as its target takes, and a load as long as its source. pg_dump disables the same timeouts. */
export const NO_TIMEOUTS: Settings = {
  statement_timeout: "0",
  idle_in_transaction_session_timeout: "0",
  transaction_timeout: "0",
};

/** With `row_security` off, a query fails instead of omitting the rows that a policy hides. */
export const READER_SETTINGS: Settings = { ...FORMAT_SETTINGS, ...NO_TIMEOUTS, row_security: "off" };

const OVERRIDE = new RegExp(
  String.raw`(?<=^|(?<!\\)\s)(?:-c\s*|--)(${["row_security", ...Object.keys(NO_TIMEOUTS)].join("|").replaceAll("_", "[-_]")})=([\w.]+)(?=\s|$)`,
  "gi",
);

/**
 * Takes the settings that a user may override out of the URL's `options`. They are applied with SET, because a startup
 * option would lose against mqb's own SET, and a pooler rejects it.
 */
export function splitOptions(text = ""): { readonly options: string | undefined; readonly overrides: Settings } {
  const overrides: Record<string, string> = {};
  const rest = text.replace(OVERRIDE, (_, name: string, value: string) => {
    overrides[name.toLowerCase().replaceAll("-", "_")] = value;
    return "";
  });
  return { options: rest.trim() === "" ? undefined : rest, overrides };
}

/** What decides the settings of one connection, in addition to its purpose. */
export interface SettingsContext {
  readonly overrides: Settings;
  /** Since PostgreSQL 17. */
  readonly hasTransactionTimeout: boolean;
}

/** A `LOCAL` setting ends with its transaction, so it is safe on a server connection that a pooler shares. */
export function setStatements(scope: "SESSION" | "LOCAL", settings: Settings, context: SettingsContext): string {
  return Object.entries({ ...settings, ...context.overrides })
    .filter(([name]) => name !== "transaction_timeout" || context.hasTransactionTimeout)
    .map(([name, value]) => `SET ${scope} ${name} = '${value}'`)
    .join("; ");
}
