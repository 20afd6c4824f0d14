import { type Checksums, type ColumnInfo, quoteIdentifier } from "@mqb/sql/unstable";

/** A power of two. */
const BUCKETS = 4096;

/**
 * The types whose binary format, which is cheaper than text, decides their text on every server. Each is cast to a
 * built-in type that has the same text, because the format of a row includes the OIDs of its types.
 */
const BINARY_TYPES: ReadonlyMap<string | undefined, string> = new Map([
  ..."bool int8 float4 float8 numeric text bytea uuid date timestamp timestamptz"
    .split(" ")
    .map((type) => [`pg_catalog.${type}`, type] as const),
  ["pg_catalog.int2", "int8"],
  ["pg_catalog.int4", "int8"],
  ["pg_catalog.varchar", "text"],
]);

/** A checksum is the exact sum of 64 bits from each row's salted SHA-256 hash. */
export const checksums: Checksums = {
  query({ from, columns, key, salt }) {
    const hash = toInteger(`sha256(${bytesOf([`'${salt}'::text`, ...columns.map(hashedValue)])})`);
    // Without OFFSET, the planner would expect a group for each key, and sort the whole table.
    const rows = `SELECT ${bucketOf(key)} AS bucket, ${hash} AS hash FROM ${from} OFFSET 0`;
    return `SELECT bucket, count(*), sum(hash) FROM (${rows}) AS mqb_rows GROUP BY bucket`;
  },
  inBuckets(key, buckets) {
    // Before version 14, the server would compare each row with every item of a list.
    const bits = Array.from({ length: BUCKETS }, (_, bucket) => (buckets.has(bucket) ? 1 : 0));
    return `get_bit(B'${bits.join("")}', ${bucketOf(key)}) = 1`;
  },
};

function bucketOf(key: readonly ColumnInfo[]): string {
  return `(${toInteger(bytesOf(key.map(hashedValue)))} & ${BUCKETS - 1})::int4`;
}

/** Any other type becomes the text that COPY sends, which a cast to `text` does not always give. */
function hashedValue({ name, base }: ColumnInfo): string {
  const column = quoteIdentifier(name);
  const type = BINARY_TYPES.get(base);
  return type ? `${column}::pg_catalog.${type}` : `CASE WHEN num_nulls(${column}) = 0 THEN concat(${column}) END`;
}

/** The binary format of a row has the length of each value, and text in the encoding of the client, not the database. */
function bytesOf(values: readonly string[]): string {
  return `record_send(ROW(${values.join(", ")}))`;
}

/** Hashes bytes to 64 bits. Before version 18, SQL cannot hash a `bytea` itself. */
function toInteger(bytes: string): string {
  return `hash_array_extended(ARRAY[${bytes}], 0)`;
}
