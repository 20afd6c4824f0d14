import type { MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import type { MessagePart } from "./effects.ts";

/** The result of applying a predicate to a batch. */
export interface Matches {
  /** Indices of the matching messages, ascending. */
  readonly matched: Uint32Array;
  /** Messages that the expression could not be evaluated for; they are not in `matched`. Excludes empty payloads. */
  readonly failed?: readonly { readonly index: number; readonly error: unknown }[];
}

/** A payload field or metadata key that a configuration names. It occurs in a message that has one of the paths or the key. */
export interface FieldReference {
  /** As the user wrote it. */
  readonly name: string;
  /** The payload paths that the name can stand for. */
  readonly paths: readonly (readonly (string | number)[])[];
  /** The metadata key that the name can stand for. */
  readonly key?: string | undefined;
  /** The name that the component gives the field. A file that already uses it does not lack the field. */
  readonly newName?: string | undefined;
  /** It has a default or is compared with null, so it may be absent from all messages. */
  readonly isOptional?: boolean;
  /** An expression compares or combines it with a number. */
  readonly isNumeric?: boolean;
  /** A wrong name would expose or lose data, so a copy requires it in the first batch. */
  readonly isUrgent?: boolean;
}

export interface ExpressionOptions {
  /**
   * Whether a string is compared as the number, boolean or time that it contains, so that `"10"` is greater than 9.
   * Where SQL and mq-bridge read an expression differently, as with `"Unit Price" > 9`, SQL's reading then applies. A date keeps the
   * fraction of its second, and an object the written order of its members. Default: `false`.
   */
  readonly lenient?: boolean | undefined;
  /**
   * The result is one field and not a document. As in SQL, `a = 1` then compares instead of assigning, and an operation on null
   * yields null. Default: `false`.
   */
  readonly isField?: boolean | undefined;
}

/** A compiled condition. */
export interface Predicate {
  /** Evaluates the condition for each message. A message that cannot be evaluated is reported in `Matches.failed`. */
  test(batch: MessageBatch): Matches;
  /** The fields and metadata keys that it reads. */
  readonly references?: readonly FieldReference[];
}

/** Computes a value from a message as lossless JSON. Evaluation failures are `permanent` errors. */
export interface Evaluator {
  /** The top-level payload fields that the expression names. */
  readonly fields?: readonly string[];
  /** The fields and metadata keys that it reads. */
  readonly references?: readonly FieldReference[];
  /**
   * The top-level fields for which different values always give different results, as `id` in `id + 1000` but not in
   * `id % 4`. A key that is computed from such a field remains unique.
   */
  readonly distinguishes?: readonly string[];
  /**
   * Returns the value for one message, as UTF-8 JSON.
   * @throws A `permanent` error if evaluation fails.
   */
  evaluate(message: Message): Uint8Array;
  /**
   * Batch API: `begin` selects a batch and `write` appends one message's value. If `write` throws, the caller truncates
   * the partial output.
   */
  begin?(batch: MessageBatch): void;
  /** Appends the value for the message at `index` of the batch that was passed to `begin`. */
  write?(index: number, into: ByteSink): void;
  /** Returns the fields of the result, if it is always an object with the same ones. */
  shape?(): ObjectShape | undefined;
}

/** How an object is built from a payload. */
export interface ObjectShape {
  /** The result also has the payload's other fields. */
  readonly keepsPayload: boolean;
  readonly members: ReadonlyMap<string, ObjectMember>;
}

/** One top-level field of an {@link ObjectShape}. */
export interface ObjectMember {
  /** The top-level payload fields that it reads, or `undefined` if it reads the whole payload. */
  readonly fields: readonly string[] | undefined;
  /** The path of the value that it copies unchanged. */
  readonly copies: readonly (string | number)[] | undefined;
  /** See {@link Evaluator.distinguishes}. */
  readonly distinguishes?: readonly string[];
  /** Computes only this field, as JSON. */
  evaluate(message: Message): Uint8Array;
}

/** An append-only byte buffer. */
export interface ByteSink {
  /** The number of bytes written. Assign a smaller value to truncate. */
  length: number;
  byte(byte: number): void;
  put(bytes: Uint8Array): void;
  /** Like `put`, for immutable bytes that may be cached by identity. */
  constant(bytes: Uint8Array): void;
  copy(from: Uint8Array, start: number, end: number): void;
  ascii(text: string): void;
}

/** Computes a value from a message and variables. Values are opaque, so state needs no serialization between calls. */
export interface Computation {
  /**
   * @param variables The variable values, in the order of the names passed to the compiler.
   * @throws A `permanent` error if evaluation fails.
   */
  compute(batch: MessageBatch, index: number, variables: readonly unknown[]): unknown;
  /** Serializes a value as JSON. `exact` preserves full precision. */
  write(value: unknown, exact?: boolean): string;
  /**
   * Parses a value.
   * @throws If the JSON is invalid.
   */
  read(json: Uint8Array): unknown;
}

/**
 * The expression language, which a plugin provides as the service `expressions`. Its methods throw a `config` error,
 * with the position in `source`, for invalid syntax. Call them in `check` to report that before startup.
 */
export interface ExpressionCompiler {
  /** Compiles a condition. */
  predicate(source: string, options?: ExpressionOptions): Predicate;
  /** Compiles an expression that computes a JSON value from a message. */
  evaluator(source: string, options?: ExpressionOptions): Evaluator;
  /**
   * Compiles an expression that also reads variables.
   * @param variables Variable names. They shadow payload fields.
   */
  computation(source: string, variables: readonly string[], options?: ExpressionOptions): Computation;
  /** The parts of a message that an expression reads, with `generated` if it uses the clock or random numbers. */
  reads(source: string, options?: ExpressionOptions): readonly MessagePart[];
  /** Returns the expression with each `meta.KEY` renamed. A key for which `rename` returns `undefined` is kept. */
  renameMetadata(source: string, rename: (key: string) => string | undefined): string;
}
