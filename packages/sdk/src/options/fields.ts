import * as z from "zod";

/** Longest delay that `setTimeout` supports; a longer one fires immediately. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** JSON Schema annotations of a configuration field. */
export interface FieldMeta {
  readonly description: string;
  readonly examples?: unknown[];
  /** Restricts the field to one side of an endpoint. Default: both. */
  readonly "x-mqb-side"?: "input" | "output";
  readonly [annotation: `x-mqb-${string}`]: unknown;
}

/**
 * An optional field. An omitted or null value becomes `fallback`, which is also documented as the default.
 *
 * @example
 * field(milliseconds(1), 30_000, { description: "Request timeout." })
 */
export function field<S extends z.ZodType, F extends z.output<S>>(schema: S, fallback: F, meta: FieldMeta) {
  return schema
    .nullish()
    .meta({ default: fallback, ...meta })
    .transform((value): z.output<S> => value ?? fallback);
}

/**
 * The schema of the `format` option of an endpoint whose formats include `raw`. It also accepts `payload`, which is mq-bridge's
 * newer name for `raw`.
 *
 * @example
 * format: formatField(["raw", "json"], "raw", { description: "How a message is encoded." })
 *
 * @param fallback The format if the option is omitted or null.
 */
export function formatField<const F extends string>(
  formats: readonly F[],
  fallback: NoInfer<F>,
  meta: FieldMeta,
): z.ZodPipe<
  z.ZodOptional<z.ZodNullable<z.ZodType<F | "payload", F | "payload">>>,
  z.ZodTransform<F, F | "payload" | null | undefined>
> {
  const description = `${meta.description} \`payload\` is an alias of \`raw\`.`;
  const names: z.ZodType<F | "payload", F | "payload"> = z.enum([...formats, "payload"]);
  return names
    .nullish()
    .meta({ default: fallback, ...meta, description })
    .transform((format) => (format === "payload" ? "raw" : (format ?? fallback)) as F);
}

/** An integer from `min` to `max`, inclusive. */
export function integer(min: number, max = Number.MAX_SAFE_INTEGER) {
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  const error = `expected an integer ${range}`;
  return z.int({ error }).min(min, { error }).max(max, { error });
}

/** A duration from `min` to {@link MAX_TIMER_MS} milliseconds. */
export function milliseconds(min = 0) {
  return integer(min, MAX_TIMER_MS);
}

/** A number from `min` to `max`, inclusive; fractions are allowed. */
export function decimal(min: number, max?: number) {
  const error = `expected a number ${max === undefined ? `of at least ${min}` : `from ${min} to ${max}`}`;
  const number = z.number({ error }).min(min, { error });
  return max === undefined ? number : number.max(max, { error });
}
