import { type LogFields, type Logger, stderrLogger } from "../contract/log.ts";
import { codeOf, describeError, findMqbError, isError, rootCause } from "../errors/mqb-error.ts";

type Level = "debug" | "info" | "warn" | "error";
type Redact = (text: string) => string;
type FieldsFirstLogger = Record<Level, (fields: LogFields, message: string) => void>;

const STACK_FRAME = /^ {4}at .*/gm;

/**
 * Adapts the logger of a logging library. pino's type satisfies `Logger`, but pino discards fields that follow the message.
 * And such libraries print every property of an error, where a client may have stored its credentials or a payload.
 * The default logger is masked in the same way. Any other logger was written for mqb, and is returned unchanged.
 */
export function adaptLogger(log: Logger, redact: Redact): Logger {
  const fieldsFirst = takesFieldsFirst(log) ? (log as unknown as FieldsFirstLogger) : undefined;
  const isLikeConsole = "log" in log && !log.module;
  if (!fieldsFirst && !isLikeConsole && log !== stderrLogger) return log;

  const method = (level: Level) => (message: string, fields?: LogFields) => {
    const text = redact(message);

    // pino replaces its methods when its level changes, so they are looked up for each entry.
    if (fieldsFirst) fieldsFirst[level](safeFields(fields ?? {}, "err", redact), text);
    else if (fields) log[level](text, safeFields(fields, "error", redact));
    else log[level](text);
  };
  return { debug: method("debug"), info: method("info"), warn: method("warn"), error: method("error") };
}

/** Recognizes pino, and wrappers with its methods. winston may have the same levels, but it also has `log`. */
function takesFieldsFirst(log: Logger): boolean {
  return Symbol.for("pino.serializers") in log || ("fatal" in log && "trace" in log && !("log" in log));
}

/** @param errorKey The name under which the library expects the field `error`. */
function safeFields(fields: LogFields, errorKey: string, redact: Redact): LogFields {
  const { error, ...others } = fields;
  const safe: Record<string, unknown> = others;
  if (error !== undefined) {
    safe["code"] ??= codeOf(error);
    safe["hint"] ??= findMqbError(error, ({ hint }) => hint !== undefined)?.hint;
  }

  for (const [name, value] of Object.entries(safe)) {
    if (typeof value === "string") safe[name] = redact(value);
    else if (isError(value)) safe[name] = safeError(value, redact);
  }

  if (error !== undefined) safe[errorKey] = safeError(error, redact);
  return safe;
}

/** Copies the messages of the cause chain and the stack of the original exception, and no other property. */
function safeError(error: unknown, redact: Redact): Error {
  const message = redact(describeError(error));
  const origin = [rootCause(error), error].find(isError);
  const frames = String(origin?.stack).match(STACK_FRAME) ?? [];
  const stack = [`${origin?.name ?? "Error"}: ${message}`, ...frames.map(redact)].join("\n");

  // JSON formats, such as winston's, write only enumerable properties.
  const copy = Object.assign(new Error(), { message, stack });
  return Object.defineProperty(copy, "stack", { enumerable: true });
}
