import { expect, it } from "vitest";
import type { Coercion, ColumnInfo } from "../src/contract/table.ts";
import { copyColumnOf } from "../src/copy-pipe.ts";

const typeOf = (coercion: Coercion): string =>
  copyColumnOf({ name: "price", portableType: "money", coercion } as ColumnInfo).type;

it("money is not piped between locales with another decimal separator or scale", () => {
  const formats: Coercion[] = [
    { type: "decimal", scale: 2, moneyPoint: "." },
    { type: "decimal", scale: 2, moneyPoint: "," },
    { type: "decimal", scale: 0, moneyPoint: "." },
  ];
  expect(new Set(formats.map(typeOf)).size).toBe(3);
  expect(new Set(formats.map((element) => typeOf({ type: "array", element }))).size).toBe(3);
});

it('"char" is not piped between a server that escapes it and one that does not', () => {
  expect(typeOf({ type: "byte", readsEscapes: true })).not.toBe(typeOf({ type: "byte", readsEscapes: false }));
});
