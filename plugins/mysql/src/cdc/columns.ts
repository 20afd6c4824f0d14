import { changedTable, labelOf } from "@mqb/cdc";
import type { ValueOptions } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";
import { baseOfCode } from "../column-types.ts";
import { errors } from "../errors.ts";
import { textLiteral } from "../literal.ts";
import { formOf } from "../values/write.ts";
import { type Charset, charsetNamed, singleByteCharset, toUtf8 } from "./decode/charset.ts";
import { type Column, overheadOf } from "./decode/column.ts";
import type { Table } from "./decode/rows.ts";
import type { MapColumn, TableMap } from "./decode/table-map.ts";
import { BLOB, ENUM, SET, STRING, UNSUPPORTED_TYPES, VAR_STRING, VARCHAR } from "./decode/types.ts";

const BINARY = 63;
const TEXT_TYPES = new Set([STRING, VAR_STRING, VARCHAR, BLOB, ENUM, SET]);
/** The columns of a MariaDB SEQUENCE. */
const SEQUENCE =
  "next_not_cached_value,minimum_value,maximum_value,start_value,increment,cache_size,cycle_option,cycle_count";
/** MariaDB appends a hidden column for each unique index of long values. */
const HASH_COLUMN = /^DB_ROW_HASH_\d+$/;
/** The bytes 0 to 255. */
const BYTES = Buffer.from(Array.from({ length: 256 }, (_, i) => i)).toString("hex");

/** A column in the current catalog. */
interface Described {
  readonly type: string;
  readonly charset: string | undefined;
}

/** Builds column decoders from a table map event, and from the catalog for what the event omits. */
export class Columns {
  private readonly charsets = new Map<string, Charset | undefined>();
  private collations: ReadonlyMap<number, string> | undefined;
  private readonly options: ValueOptions;

  constructor(options: ValueOptions) {
    this.options = options;
  }

  async loadCollations(session: Session): Promise<void> {
    this.collations ??= await collationsOf(session);
  }

  /** Returns the name of a collation's character set, after `loadCollations`. */
  charsetOf(collation: number): string | undefined {
    return this.collations?.get(collation);
  }

  /** Throws for an unsupported column. `position` is used in error messages. */
  async resolve(session: Session, map: TableMap, position: string): Promise<Table> {
    const { schema, table } = map;
    await this.loadCollations(session);
    const described = await describe(session, map);
    const columns: Column[] = [];
    for (const column of map.columns) {
      if (column.name === undefined) {
        const reason = `table ${schema}.${table} was logged without column names, because binlog_row_metadata was not FULL`;
        throw errors.INCOMPLETE_CHANGE({ position, reason });
      }
      if (HASH_COLUMN.test(column.name) && !described.has(column.name)) break;
      columns.push(await this.column(session, map, column, described.get(column.name)));
    }
    return {
      ...changedTable(
        map,
        columns.filter(({ isKey }) => isKey).map(({ name }) => name),
      ),
      columns,
      layout: map.columns,
      isSequence: columns.map(({ name }) => name).join() === SEQUENCE,
      hasKey: columns.some(({ isKey }) => isKey),
      overhead: 16 + columns.reduce((sum, column) => sum + overheadOf(column), 0),
    };
  }

  private async column(
    session: Session,
    { schema, table }: TableMap,
    { type, meta, name = "", isUnsigned, isKey, collation, labels }: MapColumn,
    described: Described | undefined,
  ): Promise<Column> {
    const reject = (reason: string): Error => errors.COLUMN({ table: `${schema}.${table}`, column: name, reason });
    const unsupported = UNSUPPORTED_TYPES.get(type);
    if (unsupported !== undefined) throw reject(unsupported);
    const charset = TEXT_TYPES.has(type) ? await this.charset(session, collation, labels, described) : "binary";
    if (typeof charset === "object" && "unknown" in charset)
      throw reject(`a string in the character set ${charset.unknown}`);
    const logicalType = type === STRING && collation === BINARY ? logicalTypeOf(described?.type, meta) : undefined;
    const holdsBytes = charset === "binary" && logicalType === undefined && type !== ENUM && type !== SET;
    return {
      name,
      label: labelOf(name),
      type,
      meta,
      isUnsigned,
      isKey,
      charset,
      labels: (labels ?? []).map((label) => toUtf8(charset, label)),
      form: formOf(baseOfCode(type, holdsBytes), this.options),
      logicalType,
      size: type === STRING && holdsBytes ? meta : 0,
    };
  }

  private async charset(
    session: Session,
    collation: number | undefined,
    labels: readonly Buffer[] | undefined,
    described: Described | undefined,
  ): Promise<Charset | { readonly unknown: string }> {
    // MariaDB does not log the character set of ENUM and SET labels.
    let name = collation === undefined ? described?.charset : this.charsetOf(collation);
    if (name === undefined && collation === undefined && labels?.every(isAscii)) name = "ascii";
    if (name === undefined) return { unknown: collation === undefined ? "unknown" : `of collation ${collation}` };
    if (!this.charsets.has(name)) this.charsets.set(name, charsetNamed(name) ?? (await queryCharset(session, name)));
    return this.charsets.get(name) ?? { unknown: name };
  }
}

async function describe(session: Session, { schema, table }: TableMap): Promise<ReadonlyMap<string, Described>> {
  const { rows } = await session.query(
    `SELECT COLUMN_NAME, COLUMN_TYPE, CHARACTER_SET_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ${textLiteral(schema)} AND TABLE_NAME = ${textLiteral(table)}`,
  );
  return new Map(
    rows.map(([name, type, charset]) => [
      String(name),
      { type: String(type).toLowerCase(), charset: charset === null ? undefined : String(charset) },
    ]),
  );
}

async function collationsOf(session: Session): Promise<ReadonlyMap<number, string>> {
  const found = new Map<number, string>();
  const add = async (table: string): Promise<void> => {
    const { rows } = await session.query(
      `SELECT ID, CHARACTER_SET_NAME FROM information_schema.${table} WHERE ID IS NOT NULL AND CHARACTER_SET_NAME IS NOT NULL`,
    );
    for (const [id, name] of rows) found.set(Number(id), String(name));
  };
  await add("COLLATIONS");
  // Only this table has ids for collations that apply to several character sets. Older servers lack its ID column.
  if (session.isMariaDb) await add("COLLATION_CHARACTER_SET_APPLICABILITY").catch(() => {});
  return found;
}

/** Returns `undefined` for a multibyte character set. */
async function queryCharset(session: Session, name: string): Promise<Charset | undefined> {
  const { rows } = await session.query(
    `SELECT MAXLEN FROM information_schema.CHARACTER_SETS WHERE CHARACTER_SET_NAME = ${textLiteral(name)}`,
  );
  if (String(rows[0]?.[0]) !== "1" || !/^\w+$/.test(name)) return undefined;
  const converted = await session.query(`SELECT CONVERT(_${name} X'${BYTES}' USING utf8mb4)`);
  return singleByteCharset(String(converted.rows[0]![0]));
}

function isAscii(bytes: Buffer): boolean {
  return bytes.every((byte) => byte < 0x80);
}

function logicalTypeOf(type: string | undefined, size: number): Column["logicalType"] {
  if (type === "uuid" || type === "inet6") return size === 16 ? type : undefined;
  return type === "inet4" && size === 4 ? type : undefined;
}
