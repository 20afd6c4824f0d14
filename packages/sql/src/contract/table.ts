import type { ColumnType } from "@mqb/core/plugin";

export interface TableInfo {
  /** The quoted name, with its schema if one was given. */
  readonly sql: string;
  readonly columns: readonly ColumnInfo[];
  /** The columns of each unique index that is not partial, the primary key first. */
  readonly uniqueKeys: readonly (readonly string[])[];
  readonly primaryKey?: readonly string[];
  readonly hasForeignKeys?: boolean;
  /**
   * Only `uniqueKeys` relate one row to another: the table has no trigger, rule, foreign key to itself, partial unique
   * index or exclusion constraint. Upserts of different keys may then be reordered. Default: `false`.
   */
  readonly hasIndependentRows?: boolean;
  /**
   * An upsert reads and locks only the row of its key, and stores the same values whenever it runs. The driver also
   * supports `beforeCommit` of `BulkWriter.execute`. Default: `false`.
   */
  readonly takesConcurrentUpserts?: boolean;
  /** The name of a MySQL engine, such as MyISAM, whose writes a rollback does not undo. */
  readonly nonTransactionalEngine?: string | undefined;
  /** Replaces `sql` in SELECT, UPDATE and DELETE to exclude the rows of the tables that inherit from this one. */
  readonly ownRows?: string | undefined;
  /** A rule or a deferrable unique constraint rules out an upsert, so `TableTransaction.upsert` only inserts. */
  readonly rejectsUpserts?: boolean;
  /** `SqlDatabase.copyLines` has the same effect as an INSERT. */
  readonly copiesAsInserts?: boolean;
}

/** What a mirror watches on a target table. */
export interface TableTraits {
  /** Changes when the table is dropped and created again. Absent if the database has no such identifier. */
  readonly id?: string;
  /** The table was created with `SchemaDialect.ownerMark`. */
  readonly isMarked: boolean;
  readonly columns: readonly string[];
  /** A trigger or rule that an ordinary write fires, as in `the trigger last_updated`. */
  readonly trigger?: string | undefined;
  /** A constraint that only a privileged user can suspend with `SqlConnection.actAsReplica`. */
  readonly constraint?: string | undefined;
  /** Row-level security applies to this user, so a statement may skip rows without an error. */
  readonly hidesRows?: boolean;
}

export interface ColumnInfo {
  readonly name: string;
  /** The type's name in the database. */
  readonly type: string;
  /** The underlying type, such as the base type of a domain. */
  readonly base?: string;
  /** Absent if the column may hold values of any type. */
  readonly neutral?: ColumnType | undefined;
  /** The declared type with its modifiers, if every database of this dialect has it. */
  readonly portableType?: string | undefined;
  readonly notNull?: boolean;
  /** What an UPDATE assigns to restore the column's default. Absent if it has none. */
  readonly defaultSql?: string | undefined;
  /**
   * The statements in which the driver can leave the column out of single rows: only inserts, or upserts as well. In
   * others, rows with and without the column get separate statements. See `OptionalColumns`.
   */
  readonly optionalIn?: "inserts" | "upserts" | undefined;
  /** Cannot be written. */
  readonly generated: boolean;
  /** PostgreSQL's GENERATED ALWAYS AS IDENTITY: a value can be inserted but not updated. */
  readonly identity?: boolean;
  /** The collation treats strings that differ in case as equal. */
  readonly ignoresCase?: boolean;
  readonly coercion?: Coercion | undefined;
}

/** How a column changes values without raising an error. `scale` is the number of fractional digits that it stores. */
export type Coercion =
  | {
      readonly type: "decimal";
      readonly scale: number;
      /** The decimal separator of PostgreSQL's `money`, which depends on the database's locale. */
      readonly moneyPoint?: string;
    }
  | { readonly type: "integer" }
  | {
      readonly type: "time";
      readonly scale: number;
      readonly dropsZone: boolean;
      readonly dropsDate: boolean;
    }
  | { readonly type: "date" }
  | { readonly type: "interval"; readonly scale: number }
  /** PostgreSQL's "char" keeps only the first byte. */
  | {
      readonly type: "byte";
      /** Whether an octal escape is read as one byte, as it is since PostgreSQL 15. */
      readonly readsEscapes: boolean;
    }
  /** MySQL's BINARY pads a value with zero bytes to `length`. */
  | { readonly type: "binary"; readonly length: number }
  /** MySQL's CHAR removes trailing spaces. */
  | { readonly type: "trimmed"; readonly length: number }
  /** MySQL's YEAR adds a century to a number below 100. */
  | { readonly type: "year" }
  /** Only MySQL's FLOAT(M,D) and DOUBLE(M,D) have a `scale`. */
  | { readonly type: "float32" | "float64"; readonly scale?: number }
  | { readonly type: "array"; readonly element: Coercion }
  /** `length` is in characters. Trailing spaces are not significant in a `padded` column. */
  | { readonly type: "string"; readonly length: number; readonly padded: boolean }
  /** MySQL's ENUM and SET read a number as the position of a label. */
  | { readonly type: "label"; readonly labels: readonly string[] }
  /**
   * `strings`: whether the driver's encoder treats a string as JSON text or as a JSON string.
   * `rejectsNumbers`: the server accepts a number only as JSON text.
   * `roundsNumbers`: the server stores the numbers of a document as 64-bit integers or doubles.
   */
  | {
      readonly type: "json";
      readonly strings: "parse" | "keep";
      readonly rejectsNumbers?: boolean;
      readonly roundsNumbers?: boolean;
    };
