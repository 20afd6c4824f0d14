import { describeError, isMqbError, type LogFields, type Logger } from "@mqb/core/plugin";

export type LogLevel = "debug" | "info" | "warn" | "error";

export interface LogEntry {
  readonly level: LogLevel;
  readonly message: string;
  readonly fields: LogFields;
}

/** A logger that records its entries. */
export interface RecordingLogger extends Logger {
  readonly entries: readonly LogEntry[];
  /** The messages of one level. */
  at(level: LogLevel): readonly string[];
  /** All entries as one string, including fields and error causes. Use it to search for secrets. */
  text(): string;
  /** The first entry, past or future, whose message matches. */
  logged(level: LogLevel, message: RegExp): Promise<LogEntry>;
}

export function recordingLogger(): RecordingLogger {
  const entries: LogEntry[] = [];
  const listeners = new Set<(entry: LogEntry) => void>();
  const record =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}): void => {
      const entry = { level, message, fields };
      entries.push(entry);
      for (const listener of listeners) listener(entry);
    };
  return {
    entries,
    debug: record("debug"),
    info: record("info"),
    warn: record("warn"),
    error: record("error"),
    at: (level) => entries.filter((entry) => entry.level === level).map((entry) => entry.message),
    text: () => entries.map((entry) => `${entry.level} ${entry.message} ${serialize(entry.fields)}`).join("\n"),
    logged(level, message) {
      const matches = (entry: LogEntry): boolean => entry.level === level && message.test(entry.message);
      const past = entries.find(matches);
      if (past) return Promise.resolve(past);
      return new Promise((resolve) => {
        const listener = (entry: LogEntry): void => {
          if (!matches(entry)) return;
          listeners.delete(listener);
          resolve(entry);
        };
        listeners.add(listener);
      });
    },
  };
}

function serialize(fields: LogFields): string {
  return JSON.stringify(fields, (_, value: unknown) => {
    if (value instanceof Error || isMqbError(value)) return `${describeError(value)} ${(value as Error).stack ?? ""}`;
    return typeof value === "bigint" ? String(value) : value;
  });
}
