/** The logging interface. Messages and fields must not contain payloads or secrets. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Returns a child logger for per-module levels. Each endpoint and middleware gets one named after its key. */
  module?(name: string): Logger;
}

export type LogFields = Readonly<Record<string, unknown>>;

/** Returns a logger that adds the field `route` to each entry, also in its modules. */
export function routeLogger(log: Logger, route: string): Logger {
  return {
    debug: (message, fields) => log.debug(message, { ...fields, route }),
    info: (message, fields) => log.info(message, { ...fields, route }),
    warn: (message, fields) => log.warn(message, { ...fields, route }),
    error: (message, fields) => log.error(message, { ...fields, route }),
    ...(log.module && { module: (name: string) => routeLogger(log.module!(name), route) }),
  };
}

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The default logger: writes warnings and errors to stderr, so that dropped messages are visible without any setup. */
export const stderrLogger: Logger = {
  ...silentLogger,
  warn(message, fields) {
    // The warning about a handler's dead letter is the only report of its exception.
    const stack = typeof fields?.["stack"] === "string" ? `\n${fields["stack"]}` : "";
    console.error(`mqb: warning: ${message}${stack}`);
  },
  error: (message) => console.error(`mqb: error: ${message}`),
};
