/** Values whose text depends on a locale or a server version that the test servers do not have. */
import { expect, it } from "vitest";
import type { Coercion, ColumnInfo } from "../src/contract/table.ts";
import { kindAt } from "../src/sink/rows/members.ts";
import { adaptValue, type ValueContext } from "../src/sink/values/values.ts";

const EUROS: Coercion = { type: "decimal", scale: 2, moneyPoint: "," };
const PESOS: Coercion = { type: "decimal", scale: 0, moneyPoint: "," };
const FRANCS: Coercion = { type: "decimal", scale: 2, moneyPoint: "." };

/** Returns the JSON text that is written for `json`. */
function written(coercion: Coercion, json: string): string {
  const bytes = Buffer.from(json);
  const column = { name: "value", coercion } as ColumnInfo;
  return String(adaptValue(column, kindAt(bytes, 0), bytes, 0, bytes.length, {} as ValueContext)?.bytes ?? json);
}

it.each<[string, Coercion, string]>([
  ["12.500", EUROS, '"12,500"'],
  ['"-12.50"', EUROS, '"-12,50"'],
  ['".5"', EUROS, '",5"'],
  ['"0.500"', EUROS, '"0,500"'],
  ['"1.234,50 €"', EUROS, '"1.234,50 €"'],
  ["12.0", PESOS, '"12,0"'],
  ['"$1.234"', PESOS, '"$1.234"'],
  ['"Fr.125"', FRANCS, '"Fr.125"'],
  ["[1.5,2]", { type: "array", element: EUROS }, '["1,5",2]'],
])("the amount %s keeps its value in the database's locale", (json, coercion, expected) => {
  expect(written(coercion, json)).toBe(expected);
});

it.each([
  ['"12.500"', "may be a decimal point"],
  ["12.505", "more than 2 decimal places"],
  ['"12,505 €"', "more than 2 decimal places"],
  ['"$12.50"', 'its decimal separator is "."'],
  ['"$.500"', 'its decimal separator is "."'],
])("the amount %s is rejected where the decimal separator is a comma", (json, reason) => {
  expect(() => written(EUROS, json)).toThrow(reason);
});

it('an escaped "char" is rejected by a server that would store its backslash', () => {
  const escaped = JSON.stringify("\\303");
  expect(written({ type: "byte", readsEscapes: true }, escaped)).toBe(escaped);
  expect(() => written({ type: "byte", readsEscapes: false }, escaped)).toThrow("before version 15");
});
