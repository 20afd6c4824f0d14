import { hash } from "node:crypto";
import type { MessageBatch, SourcePartition } from "@mqb/sdk";
import { readDateTime } from "@mqb/sdk/tables";
import { type BatchPositions, splitPosition } from "@mqb/sdk/unstable";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { invalidConfig } from "../errors.ts";
import { findColumn, isUnique, positionValues } from "./keyset.ts";

const VALUE_BYTES = 64;
const VALUE_BITS = BigInt(8 * VALUE_BYTES);
/** Makes negative numbers and times before 1970 positive. */
const ZERO = 1n << 255n;
const FRACTION_DIGITS = 30;
const HASH_DIGITS = 16;
const HASH_BITS = BigInt(4 * HASH_DIGITS);
const NUMBER = /^(-?\d{1,40})(?:\.(\d{1,30}))?$/;
/**
 * Tests for the spellings that are ranked as times. Any other is ranked by its bytes, even if `readDateTime` accepts it.
 * Targets store the ranks, so a spelling that changed sides would make them skip or repeat rows.
 */
const RANKED_AS_TIME =
  /^\d{4}-\d\d-(?:0[1-9]|[12]\d|3[01])(?:[T ]\d\d:\d\d:[0-5]\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:?(?:\d\d)?)?)?$/;
const DAY_NANOSECONDS = 86_400_000_000_000n;
const ORDERED_KINDS: readonly unknown[] = ["integer", "decimal", "date", "timestamp"];
const REMEDY = "use a unique integer or timestamp as cursor_column, or remove exactly_once and give the target a key";

interface CursorTable {
  readonly info: TableInfo;
  /** The columns of a stored position. */
  readonly cursor: readonly string[];
  /** Each pass reads the rows of the last value again. */
  readonly hasTies: boolean;
}

/** The rows of one page. */
interface CursorRows {
  readonly batch: MessageBatch;
  /** Returns the values of the cursor columns. */
  readonly valuesAt: (index: number) => readonly string[];
  /** Those of the row that was read before this page. */
  readonly before: readonly string[] | undefined;
  /** An open transaction may still commit rows among these. */
  readonly isProvisional: boolean;
}

/**
 * Converts cursor values to integers of the same order, which a sink stores as offsets. The conversion does not know the
 * database's collation, so the order of every page is verified. Rows with equal values are told apart by a hash of their
 * content, which includes a unique key.
 */
export class CursorOffsets {
  private readonly partition: SourcePartition;
  private readonly columns: readonly ColumnInfo[];
  private readonly isTied: boolean;
  private readonly target: string;

  /** @throws A `config` error if the rows cannot be identified. */
  constructor(partition: SourcePartition, { info, cursor, hasTies }: CursorTable, target: string) {
    this.partition = partition;
    this.columns = cursor.map((name) => findColumn(info.columns, name)!);
    this.isTied = hasTies || !isUnique(info, cursor);
    this.target = target;
    if (this.isTied && !info.primaryKey?.length) {
      const reason = `${cursor.join(", ")} of ${target} has no unique index, and the table has no primary key`;
      throw invalidConfig(`exactly_once cannot tell rows apart: ${reason}`, { hint: REMEDY });
    }
  }

  /** Implements `CursorReader.offsetAfter`. More rows can get a value that is not unique, so it is never passed. */
  readonly offsetAfter = (position: string): bigint => {
    const { value } = splitPosition(position);
    const rank = this.rankOf(positionValues(value.slice(value.indexOf(":") + 1), this.columns.length));
    return this.isTied ? rank << HASH_BITS : rank + 1n;
  };

  /** @throws A `config` error if the rows are not in the order of their offsets. */
  positionsOf({ batch, valuesAt, before, isProvisional }: CursorRows): BatchPositions {
    const { partition, isTied } = this;
    let last = before && this.rankOf(before);
    const positions = Array.from({ length: batch.length }, (_, index) => {
      const previous = last;
      const rank = (last = this.rankOf(valuesAt(index)));
      if (previous !== undefined && (rank < previous || (rank === previous && !isTied))) {
        const reason = `${batch.locate!(index)} does not follow the preceding value in its first ${VALUE_BYTES} bytes`;
        throw invalidConfig(`exactly_once cannot order the rows of ${this.target}: ${reason}`, { hint: REMEDY });
      }
      if (!isTied) return { partition, offset: rank, previous: isProvisional ? undefined : previous };
      const digest = BigInt(`0x${hash("sha256", batch.payload(index)).slice(0, HASH_DIGITS)}`);
      return { partition, offset: (rank << HASH_BITS) + digest };
    });
    return (index) => positions[index];
  }

  private rankOf(values: readonly string[]): bigint {
    return this.columns.reduce((rank, column, i) => (rank << VALUE_BITS) + rankOfValue(values[i]!, column), 0n);
  }
}

/** Whether `CursorOffsets` can tell the rows apart, and orders them as the database does in any collation. */
export function hasReliableOffsets({ info, cursor, hasTies }: CursorTable): boolean {
  const isIdentified = Boolean(info.primaryKey?.length) || (!hasTies && isUnique(info, cursor));
  return isIdentified && cursor.every((name) => ORDERED_KINDS.includes(findColumn(info.columns, name)?.neutral?.kind));
}

function rankOfValue(value: string, { neutral }: ColumnInfo): bigint {
  const isText = neutral?.kind === "string" || neutral?.kind === "uuid";
  const number = isText ? undefined : (scaledNumber(value) ?? scaledTime(value));
  if (number !== undefined) return ZERO + number;
  const bytes = Buffer.alloc(VALUE_BYTES);
  Buffer.from(value).copy(bytes);
  return BigInt(`0x${bytes.toString("hex")}`);
}

function scaledNumber(value: string): bigint | undefined {
  const [, whole, fraction = ""] = NUMBER.exec(value) ?? [];
  return whole === undefined ? undefined : BigInt(whole + fraction.padEnd(FRACTION_DIGITS, "0"));
}

/** Returns nanoseconds since 1970. */
function scaledTime(value: string): bigint | undefined {
  if (!RANKED_AS_TIME.test(value)) return undefined;
  return readDateTime(value)?.epochUnits(9) ?? scaledOverflow(value);
}

/**
 * Ranks the times that MySQL or SQLite can hold and `readDateTime` rejects, as stored offsets have them: February 30 is a
 * day in March, 24:00:00 is the next midnight, and the offset `+01:` is one hour.
 */
function scaledOverflow(value: string): bigint | undefined {
  const [month, day, time] = [value.slice(0, 8), value.slice(8, 10), value.slice(10).replace(/:$/, "")];
  const sameDayTime = time.replace(/^[T ]24:00:00/, "T00:00:00");
  const daysAfterFirst = Number(day) - (sameDayTime === time ? 1 : 0);

  const onFirstDay = readDateTime(`${month}01${sameDayTime}`);
  return onFirstDay && onFirstDay.epochUnits(9) + BigInt(daysAfterFirst) * DAY_NANOSECONDS;
}
