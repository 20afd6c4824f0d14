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

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The default logger: writes warnings and errors to stderr, so that dropped messages are visible without any setup. */
export const stderrLogger: Logger = {
  ...silentLogger,
  warn: (message) => console.error(`mqb: warning: ${message}`),
  error: (message) => console.error(`mqb: error: ${message}`),
};
