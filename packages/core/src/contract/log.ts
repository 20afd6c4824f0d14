/** Where mqb says what it does. Fields must not hold payloads or secrets. Hosts pass their own; the default is silent. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** The log of a module, where a host sets levels by module. Endpoints and middlewares get theirs, by their key. */
  module?(name: string): Logger;
}

export type LogFields = Readonly<Record<string, unknown>>;

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The default logger: writes warnings and errors to stderr, so that dropped messages are visible without any setup. */
export const stderrLogger: Logger = {
  ...silentLogger,
  warn: (message) => void process.stderr.write(`mqb: warning: ${message}\n`),
  error: (message) => void process.stderr.write(`mqb: error: ${message}\n`),
};
