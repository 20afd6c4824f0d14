import { describeError, isError } from "../errors/mqb-error.ts";

/**
 * The logging interface. Messages and fields must not contain payloads or secrets.
 *
 * The entries of a route have its name in the field `route`, and not in the message. A remedy is in the field `hint`.
 */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Returns a child logger for per-module levels. Each endpoint and middleware gets one named after its key. */
  module?(name: string): Logger;
}

/** The structured values of a log entry, by name. */
export type LogFields = Readonly<Record<string, unknown>>;

/** Returns a logger that adds the field `route` to each entry, also in its modules. */
export function routeLogger(log: Logger, route: string): Logger {
  const method = (level: Exclude<keyof Logger, "module">) => (first: unknown, second?: unknown) => {
    const { message, fields } = toEntry(first, second);
    log[level](message, { ...fields, route });
  };
  return {
    debug: method("debug"),
    info: method("info"),
    warn: method("warn"),
    error: method("error"),
    ...(log.module && { module: (name: string) => routeLogger(log.module!(name), route) }),
  };
}

/** A handler in JavaScript can pass any values, such as `("failed", error)` or pino's `(fields, message)`. */
function toEntry(first: unknown, second: unknown): { message: string; fields: LogFields } {
  if (typeof first !== "object" || first === null) return { message: String(first), fields: toFields(second) };
  if (typeof second === "string") return { message: second, fields: toFields(first) };
  return { message: isError(first) ? describeError(first) : "", fields: { ...toFields(first), ...toFields(second) } };
}

function toFields(value: unknown): LogFields {
  if (value === undefined || value === null) return {};
  if (isError(value)) return { error: value };

  const isRecord = Object.prototype.toString.call(value) === "[object Object]";
  return isRecord ? (value as LogFields) : { value };
}

/** A logger that discards every entry. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The default logger: writes warnings and errors to stderr, so that dropped messages are visible without any setup. */
export const stderrLogger: Logger = {
  ...silentLogger,
  warn(message, fields) {
    // The warning about a handler's dead letter is the only report of its exception.
    const stack = typeof fields?.["stack"] === "string" ? `\n${fields["stack"]}` : "";
    console.error(`mqb: warning: ${formatEntry(message, fields)}${stack}`);
  },
  error: (message, fields) => console.error(`mqb: error: ${formatEntry(message, fields)}`),
};

/** Puts the route's name before a message, and the hint below it. */
function formatEntry(message: string, { route, hint }: LogFields = {}): string {
  const prefix = typeof route === "string" ? `${route}: ` : "";
  return prefix + message + (typeof hint === "string" ? `\n  hint: ${hint}` : "");
}
