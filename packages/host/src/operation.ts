import type { Redactor } from "@mqb/config";
import * as z from "zod";
import type { HostContext } from "./context.ts";
import { hostErrors } from "./errors.ts";
import type { Supervisor } from "./supervisor/supervisor.ts";

export interface Progress {
  /** Messages delivered so far. */
  readonly delivered: number;
  readonly elapsedMs: number;
  /** The completed part of the work, from 0 to 1, if the total is known. */
  readonly fraction?: number;
}

export interface OperationContext extends HostContext {
  readonly supervisor: Supervisor;
  /** Aborts when the caller cancels the operation. */
  readonly signal: AbortSignal;
  /** Receives what the user must know before an operation acts. By default, that is logged as a warning. */
  readonly onNotice?: ((notice: Notice) => void) | undefined;
  /** Set if the caller wants progress reports. */
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** A sentence for the user. One that `isHint` only helps a person who is watching. */
export interface Notice {
  readonly text: string;
  readonly isHint?: boolean;
}

/** One capability of the host. Front ends derive commands, routes or tools from this declaration. */
export interface Operation<Input extends z.ZodObject = z.ZodObject, Output extends z.ZodType = z.ZodType> {
  /** Unique, in snake case. */
  readonly name: string;
  readonly description: string;
  /** Whether it moves messages, or changes routes or stored state. A read-only front end omits these operations. */
  readonly mutates: boolean;
  /**
   * Its input can name files or environment variables of this machine, or it connects to the endpoints that the input
   * names. Do not expose it to callers who have fewer privileges than the process.
   */
  readonly privileged?: true;
  readonly input: Input;
  /** Plain data. Strings are redacted unless they are marked with {@link verbatim}, and undeclared fields are removed. */
  readonly output: Output;
  run(input: z.output<Input>, context: OperationContext): Promise<z.input<Output>>;
}

export type InputOf<O extends Operation> = z.input<O["input"]>;
export type OutputOf<O extends Operation> = z.output<O["output"]>;

/**
 * Declares an operation. Export it from `operations/index.ts` to add it to `Host.operations`.
 * @example
 * export const version = defineOperation({
 *   name: "version",
 *   description: "Return the version of mqb",
 *   mutates: false,
 *   input: z.strictObject({}),
 *   output: z.object({ version: z.string() }),
 *   run: async (_, { installation }) => ({ version: installation.version }),
 * });
 */
export function defineOperation<Input extends z.ZodObject, Output extends z.ZodType>(
  operation: Operation<Input, Output>,
): Operation<Input, Output> {
  return operation;
}

/** @throws `MQB_HOST_INVALID_INPUT`, which lists every invalid field. */
export function parseInput(operation: Operation, input: unknown): Record<string, unknown> {
  const parsed = operation.input.safeParse(input);
  if (parsed.success) return parsed.data;
  const issues = parsed.error.issues.map(({ path, message }) => `${path.join(".") || "input"}: ${message}`);
  throw hostErrors.INVALID_INPUT({ message: issues.join("; ") });
}

/** Exempts a part of an output from redaction. Use it for static text and for values that are already redacted. */
export function verbatim<Schema extends z.ZodType>(schema: Schema): Schema {
  return schema.meta({ "x-mqb-verbatim": true });
}

/**
 * Redacts the free-form parts of a parsed value. Field names, enums and counts are kept, so that a password such as
 * `error` cannot change the shape or the meaning of a result.
 */
export function redact(schema: z.core.$ZodType, value: unknown, redactor: Redactor): unknown {
  if (value === undefined || value === null || z.globalRegistry.get(schema)?.["x-mqb-verbatim"]) return value;
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodReadonly)
    return redact(schema.unwrap(), value, redactor);
  if (schema instanceof z.ZodArray) return (value as unknown[]).map((item) => redact(schema.element, item, redactor));
  if (schema instanceof z.ZodObject) {
    const fields = Object.entries(value).map(([key, field]) => [key, redact(schema.shape[key], field, redactor)]);
    return Object.fromEntries(fields);
  }
  return schema instanceof z.ZodEnum || schema instanceof z.ZodNumber ? value : redactor.json(value);
}
