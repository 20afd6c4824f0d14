import type { ZenFunction } from "./arguments.ts";
import { COLLECTIONS } from "./collections.ts";
import { DATES } from "./dates.ts";
import { JSON_TEXT } from "./json.ts";
import { NUMBERS } from "./numbers.ts";
import { STRINGS } from "./strings.ts";
import { TIMES } from "./times.ts";
import { TYPES } from "./types.ts";

/** All built-in functions except loops, which take an expression instead of a value. */
export const FUNCTIONS: Readonly<Record<string, ZenFunction>> = {
  ...STRINGS,
  ...NUMBERS,
  ...TYPES,
  ...COLLECTIONS,
  ...JSON_TEXT,
  ...TIMES,
  ...DATES,
};
