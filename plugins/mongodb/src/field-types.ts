import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import { BSONType, type Collection, type Document } from "mongodb";
import type { Members } from "./convert.ts";
import { ignore } from "./errors.ts";

/** The BSON types that plain JSON does not show, by their name in `$type`. */
const HIDDEN_TYPES = new Map<string, ColumnType>([
  ["date", { kind: "timestamp", precision: 3, utc: true }],
  ["decimal", { kind: "decimal" }],
  ["binData", { kind: "binary" }],
]);
const TYPE_NAMES = new Map<number, string>([
  [BSONType.date, "date"],
  [BSONType.decimal, "decimal"],
  [BSONType.binData, "binData"],
  [BSONType.null, "null"],
  [BSONType.undefined, "null"],
]);
const NO_VALUE = ["null", "missing", "undefined"];
const OTHER = "other";
const MAX_FIELDS = 1000;
const SURVEY_TIMEOUT_MS = 10_000;
const TIME_LIMIT_EXCEEDED = 50;

/**
 * Finds the top-level fields that hold only dates, only decimals or only bytes. A field's type is `null` until a value is seen, then
 * that value's type, and permanently `other` after a conflict. Before a field is first described, one query compares it with
 * the rest of the collection. If that takes too long, the documents that were read decide.
 */
export class FieldTypes {
  private readonly collection: Collection;
  private readonly stages: readonly Document[];
  private readonly types = new Map<string, string>();
  private readonly surveyed = new Set<string>();

  /** @param stages The pipeline that produces the documents. */
  constructor(collection: Collection, stages: readonly Document[] = []) {
    this.stages = stages;
    this.collection = collection;
  }

  observe(members: Members): void {
    for (const [name, { type, isUuid }] of members) this.add(name, isUuid ? OTHER : (TYPE_NAMES.get(type) ?? OTHER));
  }

  async columns(): Promise<ColumnDescription[]> {
    const names = [...this.types].flatMap(([name, type]) => (type === OTHER || this.surveyed.has(name) ? [] : name));
    if (names.length > 0) await this.survey(names).catch(ignore(TIME_LIMIT_EXCEEDED));
    for (const name of names) this.surveyed.add(name);
    return [...this.types].flatMap(([name, found]) => {
      const type = HIDDEN_TYPES.get(found);
      return type ? { name, type, nullable: name !== "_id" } : [];
    });
  }

  private async survey(names: readonly string[]): Promise<void> {
    const typesOf = (name: string) => ({
      $addToSet: { $type: /^\$|\.|^$/.test(name) ? { $getField: { $literal: name } } : `$${name}` },
    });
    const $group = { _id: null, ...Object.fromEntries(names.map((name, i) => [`f${i}`, typesOf(name)])) };
    const [found] = await this.collection
      .aggregate([...this.stages, { $group }], { maxTimeMS: SURVEY_TIMEOUT_MS })
      .toArray();
    for (const [i, name] of names.entries())
      for (const type of (found?.[`f${i}`] ?? []) as string[])
        if (!NO_VALUE.includes(type))
          // The query does not distinguish bytes from UUIDs.
          this.add(name, type === "binData" && this.types.get(name) === "null" ? OTHER : type);
  }

  private add(name: string, type: string): void {
    const known = this.types.get(name);
    if (known === undefined ? this.types.size < MAX_FIELDS : known === "null") this.types.set(name, type);
    else if (known !== undefined && type !== known && type !== "null") this.types.set(name, OTHER);
  }
}
