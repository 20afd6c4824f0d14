import { nearest } from "@mqb/sdk/unstable";
import { errors } from "../../errors.ts";

/** The error for a payload whose top-level `fields` lack a key column. It names the field that the user may have meant. */
export function keyMissing(column: string, fields: readonly string[]): Error {
  const flat = column.replaceAll(".", "_");
  if (flat !== column && !fields.includes(flat) && fields.includes(column.split(".", 1)[0]!))
    return errors.KEY_MISSING({
      column,
      remedy: `for a nested field, append '|flatten' to the source and use ${flat}`,
    });
  const similar = nearest(flat, fields);
  return errors.KEY_MISSING({ column, ...(similar && { remedy: `did you mean ${JSON.stringify(similar)}?` }) });
}
