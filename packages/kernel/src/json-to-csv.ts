import { type Arena, privateArena } from "./arena.ts";
import { type CsvDialect, configureNullMarker, NO_BYTE, type ResolvedDialect, resolveDialect } from "./csv-dialect.ts";
import { readCsvRecords } from "./csv-records.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { jsonColumns } from "./json-columns.ts";
import { CFG, DELIMITER, FLAG, Layout, RES, SLOT_STRIDE } from "./layout.ts";
import { COLUMN_SCRATCH, hashName, MAX_PATH, REASON, WALK_SCRATCH } from "./loops/rows.ts";
import { REJECTED } from "./loops/text.ts";
import { type Allocate, OutputCollector } from "./output-collector.ts";
import { loadRanges, type Ranges, rangeAt } from "./ranges.ts";
import { findInvalidUtf8 } from "./utf8.ts";

export interface JsonToCsvOptions extends Omit<CsvDialect, "escape"> {
  /** Distinct column names in order; at least one. */
  readonly columns: readonly string[];
  /**
   * `flatten` (default) also looks up column `a.b` in the nested object `a`, unless `a` is itself a column. `json`
   * writes every nested object as JSON text.
   */
  readonly nested?: "flatten" | "json";
  /** For an object whose keys differ from the columns: `write` (default) the matching values, or `reject` it. */
  readonly mismatch?: "write" | "reject";
  readonly engine?: Engine;
  /** Whether to report each row's range and source object; default true. */
  readonly positions?: boolean;
  /** Allocates row buffers of exactly the given size; default `Buffer.allocUnsafeSlow`. */
  readonly allocate?: Allocate;
}

export type CsvRejectionReason =
  | "not_json"
  | "not_object"
  | "empty_object"
  | "ill_formed_utf8"
  | "lone_surrogate"
  | "unknown_key"
  | "missing_column"
  /** A field contains the separator, the delimiter, CR or LF, and quoting is disabled. */
  | "unquotable"
  | "too_deep";

/** An object that did not become a row. */
export interface CsvRejection {
  /** The index of the object. */
  readonly index: number;
  readonly reason: CsvRejectionReason;
  /** For `unknown_key`: the first key without a column. */
  readonly key?: string;
  /** For `missing_column`: how many of the columns the object has. */
  readonly present?: number;
}

/** Consecutive rows, each followed by `terminator`, in a buffer that the caller owns. */
export interface CsvRows extends Ranges {
  readonly terminator: Uint8Array;
  /** The object index of each row; `undefined` if every object became a row, or with `positions: false`. */
  readonly records: Uint32Array | undefined;
  readonly rejected: readonly CsvRejection[];
  /** With `mismatch: "write"`: rows that lack columns, rows with keys that were dropped, and the first of either. */
  readonly missing: number;
  readonly unknown: number;
  readonly firstMismatch: { readonly index: number; readonly key: string | undefined } | undefined;
}

const EMPTY = Buffer.alloc(0);
const STRIDE = SLOT_STRIDE / 4;
/** The loop may write this many bytes past the output limit. */
const SLACK = 64;

/**
 * Converts JSON objects to CSV rows with fixed columns. Strings are unescaped, null and missing values become
 * `nullMarker`, and other values keep their JSON text. A field is quoted if it contains the separator, quote, CR, LF or
 * delimiter, or if it is empty and the only field.
 *
 * With a `nullMarker`, a string of spaces is quoted too, and so is an only field that contains a comma, semicolon, tab or
 * pipe. A reader would otherwise take them for an empty row or for several columns.
 */
export class JsonToCsv {
  readonly columns: readonly string[];
  readonly #known: ReadonlySet<string>;
  readonly #dialect: ResolvedDialect;
  readonly #flatten: boolean;
  readonly #exact: boolean;
  readonly #names: readonly Buffer[];
  readonly #tableSize: number;
  readonly #keysSize: number;
  readonly #plainNames: boolean;
  readonly #positions: boolean;
  readonly #engine: Engine;
  readonly #allocate: Allocate;
  #largeArena: Arena | undefined;

  constructor(options: JsonToCsvOptions) {
    const { columns } = options;
    if (columns.length === 0) throw new RangeError("columns must name at least one column");
    this.#known = new Set(columns);
    if (this.#known.size !== columns.length) throw new RangeError("columns names one column twice");
    this.columns = columns;
    this.#dialect = resolveDialect(options);
    this.#flatten = options.nested !== "json";
    this.#exact = options.mismatch === "reject";
    this.#names = columns.map((name) => Buffer.from(name));
    let tableSize = 4;
    while (tableSize < columns.length * 2) tableSize *= 2;
    this.#tableSize = tableSize;
    this.#keysSize = this.#names.reduce((size, name) => size + 8 + name.length, tableSize * 4);
    this.#plainNames = columns.every(isPlainName);
    this.#positions = options.positions !== false;
    this.#engine = options.engine ?? "auto";
    this.#allocate = options.allocate ?? Buffer.allocUnsafeSlow;
  }

  /** Encodes one batch. Objects that cannot be written are listed in `rejected`. */
  encode(objects: Ranges): CsvRows {
    const invalid = findInvalidUtf8(objects);
    const result = new RowsResult(this.#positions ? objects.count : 0, this.#allocate);
    const arena = this.#claim();
    for (let index = 0; index < objects.count; ) {
      const loaded = loadRanges(arena, objects, index, invalid);
      const done = loaded === 0 ? 0 : this.#runLoop(arena, loaded);
      if (done > 0) result.take(arena, index, done);
      else result.take(this.#runOversize(invalid.has(index) ? EMPTY : rangeAt(objects, index)), index, 1);
      index += Math.max(done, 1);
    }
    const { first } = result;
    return {
      ...result.rows(),
      count: result.count,
      terminator: this.#dialect.delimiter,
      rejected: result.rejected.map(([index, reason]) =>
        invalid.has(index)
          ? { index, reason: "ill_formed_utf8" }
          : this.#rejection(rangeAt(objects, index), index, reason),
      ),
      missing: result.missing,
      unknown: result.unknown,
      firstMismatch: first < 0 ? undefined : { index: first, key: this.#unknownKey(rangeAt(objects, first)) },
    };
  }

  /** The shared arena, or a larger private one if the columns need it. */
  #claim(): Arena {
    const shared = arenaOf(this.#engine);
    const scratch = this.#scratchSize();
    if (this.#keysSize <= shared.layout.keysSize && scratch <= shared.layout.scratchSize) return shared;
    this.#largeArena ??= privateArena(new Layout({ keys: this.#keysSize, scratch }));
    return this.#largeArena;
  }

  #scratchSize(): number {
    return this.columns.length * COLUMN_SCRATCH + WALK_SCRATCH;
  }

  #runLoop(arena: Arena, count: number): number {
    const { layout, loops } = arena;
    this.#configure(arena);
    return loops.rows(
      count,
      layout.slots,
      layout.output,
      layout.output + layout.outputSize - SLACK - this.columns.length,
    );
  }

  /** Encodes one object that is too large for the arena. */
  #runOversize(object: Buffer): Arena {
    const sizes = { keys: this.#keysSize, input: object.length, scratch: this.#scratchSize() };
    for (let output = object.length + 2 * this.columns.length + 1024; ; output *= 2) {
      const arena = privateArena(new Layout({ ...sizes, output }));
      loadRanges(arena, { bytes: object, starts: Uint32Array.of(0), ends: Uint32Array.of(object.length), count: 1 }, 0);
      if (this.#runLoop(arena, 1) === 1) return arena;
    }
  }

  #configure(arena: Arena): void {
    const { memory, words, layout } = arena;
    const { separator, quote, delimiter } = this.#dialect;
    words[CFG.keys] = layout.keys;
    words[CFG.keyCount] = this.#names.length;
    words[CFG.maxField] = this.#tableSize;
    words[CFG.separator] = separator;
    words[CFG.quote] = quote;
    words[CFG.flags] =
      (this.#flatten ? FLAG.flatten : 0) | (this.#exact ? FLAG.exact : 0) | (this.#plainNames ? FLAG.plainNames : 0);
    words[CFG.delimiterLength] = delimiter.length;
    words[CFG.scratch] = layout.scratch;
    words[CFG.outBase] = layout.output;
    delimiter.copy(memory, DELIMITER);
    configureNullMarker(arena, this.#dialect);
    const table = layout.keys / 4 + this.#names.length * 2;
    words.fill(0, table, table + this.#tableSize);
    let address = (table + this.#tableSize) * 4;
    this.#names.forEach((name, index) => {
      words[layout.keys / 4 + index * 2] = address;
      words[layout.keys / 4 + index * 2 + 1] = name.length;
      name.copy(memory, address);
      address += name.length;
      let at = hashName(name, 0, name.length) & (this.#tableSize - 1);
      while (words[table + at] !== 0) at = (at + 1) & (this.#tableSize - 1);
      words[table + at] = index + 1;
    });
  }

  #rejection(object: Buffer, index: number, code: number): CsvRejection {
    const reason = REASONS[code]!;
    if (reason === "unknown_key") return { index, reason, key: this.#unknownKey(object) ?? "" };
    if (reason === "missing_column") return { index, reason, present: this.#keysOf(object).length };
    return { index, reason };
  }

  #unknownKey(object: Buffer): string | undefined {
    return this.#keysOf(object).find((name) => !this.#known.has(name));
  }

  #keysOf(object: Buffer): readonly string[] {
    return jsonColumns(object, this.#flatten ? "flatten" : "json", this.#known) ?? [];
  }
}

/** Gathers the output of several runs. */
class RowsResult {
  readonly rejected: [index: number, reason: number][] = [];
  count = 0;
  missing = 0;
  unknown = 0;
  /** The first object whose keys are not the columns, or -1. */
  first = -1;
  /** One entry per object, or empty. */
  readonly #starts: Uint32Array;
  readonly #ends: Uint32Array;
  readonly #records: Uint32Array;
  readonly #output: OutputCollector;

  constructor(positions: number, allocate: Allocate) {
    this.#starts = new Uint32Array(positions);
    this.#ends = new Uint32Array(positions);
    this.#records = new Uint32Array(positions);
    this.#output = new OutputCollector(allocate);
  }

  take(arena: Arena, index: number, count: number): void {
    const { words, layout } = arena;
    const at = layout.slots / 4 + 2 * STRIDE - index;
    if (words[RES.rejected] !== 0) {
      for (let i = index; i < index + count; i++)
        if (words[at + i] === REJECTED) this.rejected.push([i, words[at + STRIDE + i]!]);
    }
    if (this.#starts.length > 0) this.#locate(words, at, index, count);
    this.count += count - words[RES.rejected]!;
    this.missing += words[RES.short]!;
    this.unknown += words[RES.long]!;
    if (this.first < 0 && words[RES.errorAt] !== REJECTED) this.first = index + words[RES.errorAt]!;
    this.#output.add(arena, words[RES.written]!);
  }

  #locate(words: Uint32Array, at: number, index: number, count: number): void {
    const shift = this.#output.size;
    let row = this.count;
    for (let i = index; i < index + count; i++) {
      if (words[at + i] === REJECTED) continue;
      this.#starts[row] = words[at + i]! + shift;
      this.#ends[row] = words[at + STRIDE + i]! + shift;
      this.#records[row++] = i;
    }
  }

  rows(): { bytes: Buffer; starts: Uint32Array; ends: Uint32Array; records: Uint32Array | undefined } {
    const { count } = this;
    const { bytes } = this.#output;
    if (count >= this.#starts.length) return { bytes, starts: this.#starts, ends: this.#ends, records: undefined };
    const [starts, ends, records] = [this.#starts, this.#ends, this.#records].map((array) => array.slice(0, count));
    return { bytes, starts: starts!, ends: ends!, records: records! };
  }
}

/** Whether the name needs no JSON escaping and fits the path limit. */
function isPlainName(name: string): boolean {
  return JSON.stringify(name).length === name.length + 2 && Buffer.byteLength(name) <= MAX_PATH;
}

const REASONS: readonly (CsvRejectionReason | undefined)[] = Object.entries({
  notJson: "not_json",
  notObject: "not_object",
  emptyObject: "empty_object",
  loneSurrogate: "lone_surrogate",
  unknownKey: "unknown_key",
  missingColumn: "missing_column",
  unquotable: "unquotable",
  tooDeep: "too_deep",
} as const satisfies Record<keyof typeof REASON, CsvRejectionReason>).reduce(
  (table: CsvRejectionReason[], [name, reason]) => {
    table[REASON[name as keyof typeof REASON]] = reason;
    return table;
  },
  [],
);

/** Column names from which a reader would detect another separator, a title, or spaces to trim. */
const MISLEADING_NAME = /^$|^ | $|[,;\t|]/;

/**
 * Encodes the header row, including its delimiter. With a `nullMarker`, it also quotes a name that is empty, starts or
 * ends with a space, or contains a comma, semicolon, tab or pipe.
 * @throws RangeError if a name needs quotes and quoting is disabled.
 */
export function csvHeaderRow(columns: readonly string[], dialect: Omit<CsvDialect, "escape"> = {}): Buffer {
  const { nullMarker, ...plain } = dialect;
  const writer = new JsonToCsv({ ...plain, columns: columns.map((_, index) => String(index)), engine: "js" });
  const object = Buffer.from(`{${columns.map((name, index) => `"${index}":${JSON.stringify(name)}`).join(",")}}`);
  const rows = writer.encode({
    bytes: object,
    starts: Uint32Array.of(0),
    ends: Uint32Array.of(object.length),
    count: 1,
  });
  const rejection = rows.rejected[0];
  if (rejection !== undefined) {
    throw new RangeError(`The column names cannot be written as a CSV row: ${rejection.reason}`);
  }
  return nullMarker === undefined ? rows.bytes : quoteMisleadingNames(rows.bytes, plain);
}

function quoteMisleadingNames(header: Buffer, dialect: CsvDialect): Buffer {
  const { separator, quote, delimiter } = resolveDialect(dialect);
  if (quote === NO_BYTE) return header;
  const mark = String.fromCharCode(quote);
  const [record] = readCsvRecords(header, { ...dialect, skipLeadingSpaces: false, trimTrailingSpaces: false }, true);
  // A name that is not quoted yet contains no quote, so nothing needs doubling.
  const fields = record!.cells.map(({ value, written }) =>
    value === written && MISLEADING_NAME.test(value) ? mark + value + mark : written,
  );
  return Buffer.concat([Buffer.from(fields.join(String.fromCharCode(separator))), delimiter]);
}
