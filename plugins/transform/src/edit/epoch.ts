/** Implements `epoch` of `edit`. */
import { FieldKind, formatPath, type JsonEditor, type JsonIndex, NO_NODE, ROOT_NODE, writeJson } from "@mqb/json";
import { readUnixTime, type UnixTimeUnit } from "@mqb/sdk/tables";
import { rejected } from "../errors.ts";
import { EACH, type Pattern, textOf } from "./field-patterns.ts";

export interface Epoch {
  readonly pattern: Pattern;
  readonly unit: UnixTimeUnit;
}

/** Replaces the Unix times that the pattern finds below `node`, from its step `depth` on. */
export function applyEpoch(document: JsonEditor, epoch: Epoch, node: number = ROOT_NODE, depth = 0): void {
  const { index } = document;
  const step = epoch.pattern[depth];
  if (node === NO_NODE) return;

  if (step === undefined) document.replace(node, writeJson(toInstant(index, node, epoch.unit)));
  else if (step !== EACH) applyEpoch(document, epoch, index.child(node, step), depth + 1);
  else if (index.kind(node) === FieldKind.array) {
    for (let item = index.first(node); item !== NO_NODE; item = index.next(item))
      applyEpoch(document, epoch, item, depth + 1);
  }
}

/** An empty string is null, as an empty cell of a CSV file is. */
function toInstant(index: JsonIndex, node: number, unit: UnixTimeUnit): string | null {
  const value = index.value(node);
  if (value === null || value === "") return null;

  const instant = readUnixTime(textOf(value), unit)?.toString();
  if (instant !== undefined) return instant;
  throw rejected("edit", `the field ${formatPath(index.path(node))} is not a Unix time in ${unit}`, {
    hint: "set its epoch to s, ms, us or ns; it must be a number within the years 1 to 9999",
  });
}
