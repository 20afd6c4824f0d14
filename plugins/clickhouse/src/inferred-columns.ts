/** Maps inferred types to columns and back. The comment of a column has all that a later run needs to widen it. */
import type { JsonValue } from "@mqb/json";
import {
  type ColumnDescription,
  type ColumnType,
  INFERRED_TYPES,
  type InferredType,
  type StringRule,
  toInferredValue,
  valueFitsInferred,
} from "@mqb/sdk/tables";
import { clickHouseType, hasMark, neutralType } from "./column-types.ts";
import type { Column } from "./table.ts";
import { compileValidator } from "./validate.ts";

const { BOOLEAN, DATE, DOUBLE, INSTANT, INTEGER, LOCAL_TIME, STRING, TIME } = INFERRED_TYPES;

/** The inferred type of a column, and how the input's strings are read for it. */
export interface Inference {
  readonly type: ColumnType;
  readonly rule: StringRule;
}

/** Returns `undefined` if the type is declared, or takes every value. */
export function inferenceOf(
  column: Column,
  described: ColumnDescription | undefined,
  rule: StringRule,
): Inference | undefined {
  const type = inferredType(column);
  if (!type) return undefined;
  if (!described) return { type, rule };

  // `csv.text` also overrides the inference of an earlier run.
  return rule === "cells" && described.type.kind === "string" ? { type, rule: "text" } : undefined;
}

function inferredType(column: Column): ColumnType | undefined {
  if (!hasMark(column, "inferred")) return undefined;
  const stored = neutralType(column.type);
  if (stored.kind === "decimal") return stored;

  // The comment survives if a user changes the type, which then matches no candidate.
  const candidates = [BOOLEAN, INTEGER, DOUBLE, DATE, hasMark(column, "local") ? LOCAL_TIME : INSTANT];
  if (hasMark(column, "time")) candidates.push(TIME);
  return candidates.find((type) => clickHouseType(type, column.nullable) === column.type);
}

/** Whether the column must be widened for a value. */
export function isMisfit(column: Column, { type, rule }: Inference, value: JsonValue): boolean {
  if (!valueFitsInferred(type, rule, value)) return true;
  const converted = toInferredValue(type, value);
  return converted !== null && column.validate(converted) !== undefined;
}

/**
 * Adds values to an inference, and returns a type in which the server can store them.
 * @param wideDates Without it, Date32 and DateTime64 cover only the years 1900 to 2299.
 */
export function inferStorable(inferred: InferredType, values: readonly JsonValue[], wideDates: boolean): ColumnType {
  for (const value of values) inferred.addValue(value);
  const { type } = inferred;

  const validate = compileValidator(clickHouseType(type, true), { wideDates, timezone: "UTC", nullAsDefault: false });
  return values.some((value) => validate(toInferredValue(type, value))) ? STRING : type;
}

/**
 * Returns an expression that completes the server's conversion of a stored time to text, if it needs one.
 * @param column The quoted name of the column, which is a String by now.
 */
export function respellStored(column: string, from: ColumnType, to: ColumnType): string | undefined {
  if (from.kind !== "date" && from.kind !== "time" && from.kind !== "timestamp") return undefined;

  // The server writes `2031-04-05 06:07:08.500000`, also for an instant, which would lose its time zone.
  let text = column;
  if (from.kind === "timestamp") {
    const pattern = "^([0-9-]{10}) ([0-9:]{8})(?:[.]0{6}|([.][0-9]*[1-9])0*)$";
    text = String.raw`replaceRegexpOne(${column}, '${pattern}', '\\1T\\2\\3${from.utc ? "Z" : ""}')`;
  }
  if (to.kind === "json") return `concat('"', ${text}, '"')`;
  return text === column ? undefined : text;
}
