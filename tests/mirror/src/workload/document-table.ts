/** The table of a run into a document store or a search index, which do not follow migrations. */
import { integer, pick, type Random } from "@mqb/testkit";
import { COLUMN_TYPES, type ColumnType, INTEGER, large, TEXT } from "./column-types.ts";
import { insertRows } from "./dml.ts";
import type { Session, Step } from "./session.ts";

export const DOCUMENT_TABLE = "t";

const JSONB = COLUMN_TYPES.find(({ postgres }) => postgres === "jsonb")!;

/** An object with optional keys at two levels. Each key keeps its type. */
function attributes(random: Random): string {
  const some = (object: object) => Object.fromEntries(Object.entries(object).filter(() => random() < 0.7));
  const size = some({ width: integer(random, 1, 9), unit: "cm" });
  const notes = random() < 0.3 ? large(random) : "none";
  return JSON.stringify({
    color: pick(random, ["red", "grün"]),
    ...some({ sale: random() < 0.5, size, tags: ["a", "b"], notes }),
  });
}

/** Prefers large texts and JSON objects, and returns only values that pass `canStore`. */
export function documentValues(canStore = (_type: ColumnType, _text: string) => true) {
  return (type: ColumnType, random: Random): string => {
    if (type === TEXT && random() < 0.5) return large(random);
    for (;;) {
      const text = type === JSONB && random() < 0.8 ? attributes(random) : type.value(random);
      if (canStore(type, text)) return text;
    }
  };
}

/** Creates and fills a table with a simple or composite key, a large text, a JSON object and random other columns. */
export async function createDocumentTable(s: Session): Promise<void> {
  const columns = [
    { name: "id", type: INTEGER },
    { name: "body", type: TEXT },
    { name: "attrs", type: JSONB },
  ];
  const key = s.chance(0.75) ? ["id"] : [];
  for (let i = integer(s.random, 1 - key.length, 2); i > 0; i--) {
    const name = s.newColumnName(columns);
    columns.push({ name, type: s.pick(s.types.filter(({ isKeyType }) => isKeyType)) });
    key.push(name);
  }
  for (let i = integer(s.random, 2, 5); i > 0; i--)
    columns.push({ name: s.newColumnName(columns), type: s.pick(s.types) });
  const definitions = columns.map(({ name, type }) => `${s.id(name)} ${s.typeName(type)}`);
  await s.ddl(
    [DOCUMENT_TABLE],
    `CREATE TABLE ${DOCUMENT_TABLE} (${definitions.join(", ")}, PRIMARY KEY (${s.ids(key)}))`,
  );
  await insertRows(s, await s.describe(DOCUMENT_TABLE), 30);
}

const removeJsonKey: Step = (s) => {
  const path = s.pick([["sale"], ["tags"], ["size"], ["size", "unit"], ["size", "width"]]);
  const value = s.either(`attrs #- '{${path.join()}}'`, `JSON_REMOVE(attrs, '$.${path.join(".")}')`);
  const isObject = s.either("jsonb_typeof(attrs) = 'object'", "JSON_TYPE(attrs) = 'OBJECT'");
  return s.run(
    `UPDATE ${DOCUMENT_TABLE} SET attrs = ${value} WHERE ${isObject} AND id % 2 = ${integer(s.random, 0, 1)}`,
  );
};

/** Exchanges a key column of two groups of rows, so that each takes the keys that the other has just left. */
const swapKeys: Step = async (s, table) => {
  if (!table.key.includes("id")) return removeJsonKey(s, table);
  const [a, b] = [integer(s.random, 0, 11), integer(s.random, 12, 24)];
  await s.transaction(async () => {
    for (const [from, to] of [
      [a, 998],
      [b, a],
      [998, b],
    ])
      await s.run(`UPDATE ${DOCUMENT_TABLE} SET id = ${to} WHERE id = ${from}`);
  });
};

/** Without this, the deletes leave few rows to compare. */
const refill: Step = (s, table) => insertRows(s, table, 20);

export const DOCUMENT_STEPS: readonly Step[] = [removeJsonKey, swapKeys, refill];
