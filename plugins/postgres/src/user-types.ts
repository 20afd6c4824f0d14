import type pg from "pg";
import { rawRows } from "./client/query.ts";

/**
 * The representation of a user-defined type. As in mq-bridge, a domain is a string unless its base type is an array or
 * JSON.
 */
export type UserType =
  | { readonly kind: "text" | "json" }
  | {
      readonly kind: "array";
      /** The element type, with domains resolved to their base type. */
      readonly element: number;
      /** The delimiter between elements in the text format. */
      readonly delimiter: string;
    };

/** Smaller OIDs belong to built-in types and are the same on every server. */
const FIRST_USER_OID = 10_000;
const TEXT: UserType = { kind: "text" };
export const JSON_TYPES: ReadonlySet<number> = new Set([114, 3802]);

/** Selects the types and, recursively, their base and element types. */
const TYPES = `
WITH RECURSIVE types AS (
  SELECT oid, typtype, typbasetype, typelem FROM pg_type WHERE oid = ANY ($1::oid[])
  UNION
  SELECT t.oid, t.typtype, t.typbasetype, t.typelem FROM types s JOIN pg_type t ON t.oid IN (s.typbasetype, s.typelem)
)
SELECT t.oid, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE 0 END, coalesce(e.oid, 0), e.typdelim
FROM types t LEFT JOIN pg_type e ON e.oid = t.typelem AND e.typarray = t.oid AND t.typtype <> 'd'`;

interface CatalogEntry {
  /** 0 unless it is a domain. */
  readonly base: number;
  /** 0 unless it is an array. */
  readonly element: number;
  readonly delimiter: string;
}

/** Caches catalog lookups. The base and element types of a type never change. */
export class UserTypes {
  private readonly cache = new Map<number, UserType>();

  has(type: number): boolean {
    return type < FIRST_USER_OID || this.cache.has(type);
  }

  /** Returns `undefined` for a built-in type or one that was not loaded. */
  of(type: number): UserType | undefined {
    return this.cache.get(type);
  }

  /** A dropped type is treated as text. */
  set(type: number, found: UserType = TEXT): void {
    this.cache.set(type, found);
  }

  /** Loads the types that are not cached. */
  async load(client: pg.ClientBase, types: Iterable<number>): Promise<void> {
    const missing = [...new Set(types)].filter((type) => !this.has(type));
    if (missing.length === 0) return;
    const found = new Map<number, CatalogEntry>();
    for (const [type, base, element, delimiter] of await rawRows(client, TYPES, [`{${missing.join(",")}}`]))
      found.set(Number(type), { base: Number(base), element: Number(element), delimiter: delimiter ?? "," });
    for (const type of missing) this.set(type, userType(type, found));
  }
}

function userType(type: number, found: ReadonlyMap<number, CatalogEntry>): UserType {
  const base = baseOf(type, found);
  const { element, delimiter } = found.get(base) ?? { element: 0, delimiter: "," };
  if (element !== 0) return { kind: "array", element: baseOf(element, found), delimiter };
  return JSON_TYPES.has(base) ? { kind: "json" } : TEXT;
}

/** Domains can be nested. */
function baseOf(type: number, found: ReadonlyMap<number, CatalogEntry>): number {
  const base = found.get(type)?.base ?? 0;
  return base === 0 ? type : baseOf(base, found);
}
