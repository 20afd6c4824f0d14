import { LEVELS, type LogFilter, levelOf, parseFilter, type Redactor } from "@mqb/config";
import { describeError, type LogFields, type Logger } from "@mqb/core/plugin";
import { hostErrors } from "@mqb/host";
import { printable } from "./format.ts";

type Level = "debug" | "info" | "warn" | "error";

export interface LoggerOptions {
  readonly filter: LogFilter;
  /** `brief` is for a person who runs one command: `warning: message`, without a time. */
  readonly format: "plain" | "json" | "brief";
  /** Colors the name of a level. */
  readonly paint?: ((level: Level, text: string) => string) | undefined;
  readonly redactor: Redactor;
  readonly write: (line: string) => void;
  readonly now: () => number;
}

/** Writes one redacted line per entry: `2026-01-31T12:00:00.000Z WARN  route: message key=value`, or a JSON object. */
export function createLogger(options: LoggerOptions): Logger {
  const formatLine = { plain: plainLine, json: jsonLine, brief: briefLine }[options.format];
  const write = options.format === "brief" ? withoutRepeats(options) : options.write;
  const modules = new Map<string | undefined, Logger>();
  const module = (name?: string): Logger => {
    const cached = modules.get(name);
    if (cached) return cached;
    const threshold = LEVELS.indexOf(levelOf(options.filter, name));
    const method = (level: Level): Logger["info"] =>
      LEVELS.indexOf(level) < threshold
        ? () => {}
        : (message, fields) => write(formatLine(level, message, fields, options));
    const logger = {
      debug: method("debug"),
      info: method("info"),
      warn: method("warn"),
      error: method("error"),
      module,
    };
    modules.set(name, logger);
    return logger;
  };
  return module();
}

const REPEAT_INTERVAL_MS = 60_000;

/** Writes a line that recurs, such as the warning of each attempt to connect, once per minute. */
function withoutRepeats({ write, now }: LoggerOptions): LoggerOptions["write"] {
  let last = { line: "", at: 0 };
  return (line) => {
    if (line === last.line && now() - last.at < REPEAT_INTERVAL_MS) return;
    last = { line, at: now() };
    write(line);
  };
}

/**
 * The filter in `RUST_LOG`, which overrides all other settings.
 * @throws A `config` error if it is invalid.
 */
export function environmentFilter(environment: NodeJS.ProcessEnv): LogFilter | undefined {
  const value = environment["RUST_LOG"];
  if (!value) return undefined;
  const filter = parseFilter(value);
  if (filter) return filter;
  throw hostErrors.BAD_VARIABLE({ name: "RUST_LOG", value, expected: `${LEVELS.join(", ")}, or info,kafka=debug` });
}

function plainLine(level: Level, message: string, fields: LogFields | undefined, options: LoggerOptions): string {
  const name = level.toUpperCase().padEnd(5);
  const prefix = typeof fields?.["route"] === "string" ? `${fields["route"]}: ` : "";
  const body = bodyOf(prefix + textOf(message, fields, options.redactor), options.redactor);
  return `${new Date(options.now()).toISOString()} ${options.paint?.(level, name) ?? name} ${body}\n`;
}

const LABELS: Readonly<Partial<Record<Level, string>>> = { warn: "warning:", error: "error:" };

function briefLine(level: Level, message: string, fields: LogFields | undefined, options: LoggerOptions): string {
  const text = textOf(message, fields, options.redactor);
  const label = LABELS[level];
  return `${label ? `${options.paint?.(level, label) ?? label} ` : ""}${bodyOf(text, options.redactor)}\n`;
}

/** The message and its fields, with the hint and a stack trace on their own lines. Only JSON has the fields `route` and `code`. */
function textOf(message: string, fields: LogFields | undefined, redactor: Redactor): string {
  const { route: _route, code: _code, hint, stack, ...others } = fields ?? {};
  const pairs = pairsOf(withoutRepeatedError(others, message), redactor);

  const lines = [message + pairs];
  if (typeof hint === "string") lines.push(`hint: ${hint}`);
  if (stack !== undefined) lines.push(typeof stack === "string" ? stack : toJson(stack, redactor));
  return lines.join("\n");
}

function withoutRepeatedError(fields: LogFields, message: string): [string, unknown][] {
  return Object.entries(fields).filter(([key, value]) => key !== "error" || !message.includes(describeError(value)));
}

function pairsOf(fields: readonly (readonly [string, unknown])[], redactor: Redactor): string {
  return fields.map(([key, value]) => ` ${key}=${formatField(value, redactor)}`).join("");
}

/** Continuation lines are indented, so that untrusted text cannot forge an entry. */
function bodyOf(text: string, redactor: Redactor): string {
  return printable(redactor.text(text).replaceAll("\r\n", "\n")).replaceAll("\n", "\n  ");
}

function jsonLine(level: Level, message: string, fields: LogFields | undefined, options: LoggerOptions): string {
  return `${toJson({ time: new Date(options.now()).toISOString(), level, message, ...fields }, options.redactor)}\n`;
}

function formatField(value: unknown, redactor: Redactor): string {
  if (typeof value === "string" && /^[^\s"=]+$/.test(value)) return value;
  return typeof value === "number" || value === undefined ? String(value) : toJson(value, redactor);
}

/** Redacts each value before it is quoted, because an escaped secret may not be recognized. */
function toJson(data: unknown, redactor: Redactor): string {
  return JSON.stringify(data, (_, value: unknown) => {
    if (value instanceof Error) return redactor.text(describeError(value));
    if (typeof value === "bigint") return String(redactor.json(value));
    return typeof value === "string" || typeof value === "number" ? redactor.json(value) : value;
  });
}
