import * as z from "zod";

/** JSON parsers round such integers before an operation sees them. */
function hasRoundedInteger(value: unknown): boolean {
  if (typeof value === "number") return Number.isInteger(value) && !Number.isSafeInteger(value);
  return typeof value === "object" && value !== null && Object.values(value).some(hasRoundedInteger);
}

/** Rejects a JSON value whose numbers may have lost digits. */
export function exact<Schema extends z.ZodType>(schema: Schema): Schema {
  return schema.refine((value) => !hasRoundedInteger(value), "an integer beyond 2^53 would be rounded: use a string");
}

export const objectInput = exact(z.record(z.string(), z.unknown()));
