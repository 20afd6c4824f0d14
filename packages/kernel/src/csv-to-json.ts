import { isUtf8 } from "node:buffer";
import { type Arena, privateArena } from "./arena.ts";
import { type ConvertedRecord, type CsvLoopConfig, configureCsv, convertRecord } from "./csv-config.ts";
import { type CsvDialect, type ResolvedDialect, resolveDialect } from "./csv-dialect.ts";
import { CsvInput } from "./csv-input.ts";
import { CsvKeys } from "./csv-keys.ts";
import { CsvScanner, countLines, skipBlankRecords, withoutDelimiter } from "./csv-scan.ts";
import { type CsvSlab, SlabBuilder } from "./csv-slab.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { CFG, Layout, MAX_SLOTS, RES, SLOT_STRIDE, STATUS } from "./layout.ts";
import { isRecordError, RecordError, type RecordReader } from "./records.ts";

export interface CsvToJsonOptions extends CsvDialect {
  /** Distinct column names in order; at least one. */
  readonly columns: readonly string[];
  /**
   * How to fill the missing columns of a short row: with empty strings (`empty`, the default, as in mq-bridge) or not
   * at all (`omit`). Extra fields are always dropped.
   */
  readonly shortRows?: "empty" | "omit";
  /** List rows with too few or too many fields in `CsvSlab.ragged`; default false: they are only counted. */
  readonly listRagged?: boolean;
  /** A row with up to this many surplus fields is not ragged if all their values are empty; default 0. */
  readonly trailingFields?: number;
  /**
   * Return a row of any width that has only separators and spaces as a record of length 0, which is not ragged. Like
   * every record, it is followed by LF in the slab.
   */
  readonly markEmptyRows?: boolean;
  /**
   * Throw a `RecordError` for a field such as `"say \"hi\""`, whose closing quote follows a backslash and precedes more
   * than spaces. `"C:\dir\"` stays valid.
   */
  readonly rejectBackslashQuotes?: boolean;
  /** Read a field such as `"q" z`, which has more than spaces after its closing quote, as written instead of as `q z`. */
  readonly keepStrayQuotes?: boolean;
  /** Maximum field size in input bytes, including quotes; default 16 MiB. Exceeding it is a `RecordError`. */
  readonly maxFieldBytes?: number;
  /** Maximum record size in bytes; default 64 MiB. Exceeding it is a `RecordError`. */
  readonly maxRecordBytes?: number;
  /** Absolute offset of the first input byte; default 0. */
  readonly offset?: number;
  /** Line number of that byte; default 1 at offset 0, otherwise unknown and not reported. */
  readonly line?: number;
  /** Skip the validation of UTF-8. Invalid bytes are then copied to the output. */
  readonly acceptsAnyBytes?: boolean;
  readonly engine?: Engine;
  /** Allocates slabs of exactly the given size; default `Buffer.allocUnsafeSlow`. */
  readonly allocate?: (size: number) => Buffer;
}

/** Words per row in the loop's list of ragged rows. */
const RAGGED_WORDS = 5;
const LF = 10;

/**
 * Converts CSV rows to JSON lines whose values are strings or null, with keys in column order. Blank records are skipped,
 * and invalid UTF-8 is a `RecordError`. See `RecordReader` for usage.
 */
export class CsvToJson implements RecordReader<CsvSlab> {
  readonly #dialect: ResolvedDialect;
  readonly #limits: { readonly maxFieldBytes: number; readonly maxRecordBytes: number };
  readonly #loop: CsvLoopConfig;
  readonly #validatesUtf8: boolean;
  readonly #allocate: (size: number) => Buffer;
  readonly #input: CsvInput;
  readonly #arena: Arena;
  /** Set while a record too large for the arena is being assembled. */
  #scanner: CsvScanner | undefined;
  #failure: RecordError | undefined;

  /** Tests pass a small `arena`. */
  constructor(options: CsvToJsonOptions, arena: Arena = arenaOf(options.engine)) {
    const { columns, trailingFields = 0, offset = 0, line } = options;
    this.#dialect = resolveDialect(options);
    this.#limits = {
      maxFieldBytes: limitOf("maxFieldBytes", options.maxFieldBytes ?? 16 * 1024 * 1024),
      maxRecordBytes: limitOf("maxRecordBytes", options.maxRecordBytes ?? 64 * 1024 * 1024),
    };
    if (columns.length === 0) throw new RangeError("columns must name at least one column");
    if (new Set(columns).size !== columns.length) throw new RangeError("columns names one column twice");
    if (!Number.isSafeInteger(trailingFields) || trailingFields < 0) {
      throw new RangeError(`trailingFields must be a number of fields, not ${trailingFields}`);
    }
    const keys = new CsvKeys(columns);
    this.#loop = {
      ...this.#limits,
      dialect: this.#dialect,
      keys,
      fillShort: options.shortRows !== "omit",
      listRagged: options.listRagged === true,
      keepStrayQuotes: options.keepStrayQuotes === true,
      markEmptyRows: options.markEmptyRows === true,
      rejectBackslashQuotes: options.rejectBackslashQuotes === true,
      trailingFields,
    };
    this.#validatesUtf8 = options.acceptsAnyBytes !== true;
    this.#allocate = options.allocate ?? Buffer.allocUnsafeSlow;
    this.#input = new CsvInput(offset, line ?? (offset === 0 ? 1 : undefined));
    this.#arena =
      keys.size <= arena.layout.keysSize
        ? arena
        : privateArena(new Layout({ keys: keys.size, output: 4 * 1024 * 1024 + 4 * keys.size }));
  }

  get offset(): number {
    return this.#input.offset;
  }

  get pending(): number {
    return this.#input.pending;
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.#input.feed(bytes, start, end);
  }

  end(): void {
    this.#input.ended = true;
  }

  take(max: number): CsvSlab | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#scanner === undefined) {
      const slab = this.#convert(Math.max(1, Math.min(max, MAX_SLOTS)));
      if (slab !== undefined) return slab;
      if (this.#failure !== undefined) throw this.#failure;
    }
    if (this.#scanner !== undefined) return this.#convertLarge(this.#scanner);
    this.#input.gather();
    return undefined;
  }

  /** Converts the records that fit the arena. Sets `#failure` or `#scanner` if it stops early. */
  #convert(max: number): CsvSlab | undefined {
    const arena = this.#arena;
    const { layout, loops, words } = arena;
    const input = this.#input;
    const outLimit = layout.output + layout.outputSize - this.#loop.keys.slack;
    const slab = new SlabBuilder(input.offset);
    this.#claim();
    for (;;) {
      words[CFG.inBase] = input.from - (input.offset - slab.base);
      words[CFG.outBase] = layout.output;
      words[CFG.ragged] = layout.ragged + slab.ragged.length * RAGGED_WORDS * 4;
      const out = layout.output + slab.bytes;
      const slot = layout.slots + slab.count * 4;
      const final = input.ended && input.loadedAll() ? 1 : 0;
      let converted = loops.csv(input.from, input.to, out, outLimit, slot, max - slab.count, final);
      const invalid = this.#validatesUtf8 ? this.#findInvalid(slab, converted) : undefined;
      if (invalid !== undefined) {
        // Run the loop again up to the invalid record, so that its counts and lists end there too.
        this.#fail(invalid.failure);
        converted = loops.csv(input.from, input.to, out, outLimit, slot, invalid.index, final);
      }
      const status = words[RES.status]!;
      const consumed = words[RES.consumed]!;
      const errorAt = words[RES.errorAt]!;
      this.#listRagged(slab);
      slab.add(converted, words[RES.written]!, words[RES.short]!, words[RES.long]!);
      input.consume(consumed, words[RES.lines]!);
      input.from += consumed;
      if (status !== STATUS.inputUsed) {
        if (slab.count > 0 || status === STATUS.maxReached) break;
        if (status === STATUS.outputFull) this.#beginLarge();
        else this.#failAt(status, input.from - consumed + errorAt);
        break;
      }
      if (input.loadedAll()) break;
      if (!input.load(arena)) {
        if (slab.count === 0) this.#beginLarge();
        break;
      }
    }
    return slab.count === 0 ? undefined : slab.finish(arena, this.#allocate);
  }

  /** Finds the first record of the loop's last run that is not UTF-8. Usually one check covers all of them. */
  #findInvalid(slab: SlabBuilder, converted: number): { index: number; failure: RecordError } | undefined {
    const { memory, words, layout } = this.#arena;
    const input = this.#input;
    const bytes = memory.subarray(input.from, input.from + words[RES.consumed]!);
    if (isUtf8(bytes)) return undefined;
    const afterAt = (layout.slots + 2 * SLOT_STRIDE) / 4 + slab.count;
    for (let index = 0, start = 0; index < converted; index++) {
      const end = words[afterAt + index]! - (input.offset - slab.base);
      if (!isUtf8(bytes.subarray(start, end))) {
        const recordStart = skipBlankRecords(bytes, start, this.#dialect);
        return { index, failure: this.#invalidUtf8(bytes.subarray(0, end), recordStart) };
      }
      start = end;
    }
    return undefined;
  }

  /** The error for the first invalid line at or after `from`. `bytes` begin at the input's offset. */
  #invalidUtf8(bytes: Buffer, from: number): RecordError {
    let start = from;
    for (let end = bytes.indexOf(LF, start); end >= 0; end = bytes.indexOf(LF, start)) {
      if (!isUtf8(bytes.subarray(start, end))) break;
      start = end + 1;
    }
    return this.#located(new RecordError("invalid_utf8", { offset: start }), bytes);
  }

  /** Claims the arena and loads the configuration, keys and first input window. */
  #claim(): void {
    const arena = this.#arena;
    if (arena.owner === this) return;
    configureCsv(arena, this.#loop);
    arena.owner = this;
    this.#input.unload(arena);
    this.#input.load(arena);
  }

  /** Collects the ragged rows from the last run of the loop. */
  #listRagged(slab: SlabBuilder): void {
    if (!this.#loop.listRagged) return;
    const { memory, words } = this.#arena;
    const input = this.#input;
    const toAddress = input.from - (input.offset - slab.base);
    let at = words[CFG.ragged]! / 4;
    for (let left = words[RES.ragged]!; left > 0; left--, at += RAGGED_WORDS) {
      const start = words[at + 1]! + toAddress;
      const end = withoutDelimiter(memory, start, words[at + 2]! + toAddress, this.#dialect);
      slab.ragged.push({
        index: slab.count + words[at]!,
        fields: words[at + 3]!,
        offset: slab.base + words[at + 1]!,
        line: input.line === undefined ? undefined : input.line + words[at + 4]!,
        raw: Buffer.from(memory.subarray(start, end)),
      });
    }
  }

  /** The next record is too large for the arena, so buffer input until its end is found. */
  #beginLarge(): void {
    this.#scanner = new CsvScanner(this.#dialect, this.#limits);
    if (this.#arena.owner === this) this.#arena.owner = undefined;
  }

  #convertLarge(scanner: CsvScanner): CsvSlab | undefined {
    const input = this.#input;
    let bytes = input.gather(this.#limits.maxRecordBytes);
    let end = this.#scan(scanner, bytes);
    while (end > 0 && withoutDelimiter(bytes, 0, end, this.#dialect) === 0) {
      // The record turned out to be blank.
      input.consume(end, countLines(bytes, 0, end));
      bytes = input.gather();
      scanner.reset();
      end = bytes.length === 0 ? -1 : this.#scan(scanner, bytes);
    }
    if (end <= 0) return undefined;
    const raw = bytes.subarray(0, end);
    const record = this.#convertOne(raw);
    if (this.#validatesUtf8 && !isUtf8(raw)) throw this.#fail(this.#invalidUtf8(raw, 0));
    const slab = new SlabBuilder(input.offset);
    slab.add(1, record.json.length, record.short, record.long);
    if (this.#loop.listRagged && record.short + record.long > 0) {
      const { offset, line } = input;
      const text = Buffer.from(raw.subarray(0, withoutDelimiter(raw, 0, end, this.#dialect)));
      slab.ragged.push({ index: 0, fields: record.fields, offset, line, raw: text });
    }
    input.consume(end, countLines(raw, 0, end));
    this.#scanner = undefined;
    return slab.finishOne(record.json, end);
  }

  #convertOne(record: Buffer): ConvertedRecord {
    try {
      return convertRecord(record, this.#loop);
    } catch (error) {
      throw this.#failWithin(error, record);
    }
  }

  #scan(scanner: CsvScanner, bytes: Buffer): number {
    try {
      return scanner.scan(bytes, this.#input.ended);
    } catch (error) {
      throw this.#failWithin(error, bytes);
    }
  }

  /** Records an error that the loop reported at an arena address. */
  #failAt(status: number, address: number): void {
    const { memory } = this.#arena;
    const input = this.#input;
    const at = status === STATUS.recordTooLong ? input.from : address;
    const location = {
      offset: input.offset + at - input.from,
      line: input.line === undefined ? undefined : input.line + countLines(memory, input.from, at),
      quoted: memory[at] === this.#dialect.quote,
    };
    if (status === STATUS.unterminatedQuote) this.#fail(new RecordError("unterminated_quote", location));
    else if (status === STATUS.backslashQuote) this.#fail(new RecordError("backslash_quote", location));
    else if (status === STATUS.fieldTooLong) {
      this.#fail(new RecordError("field_too_long", { ...location, limit: this.#limits.maxFieldBytes }));
    } else this.#fail(new RecordError("record_too_long", { ...location, limit: this.#limits.maxRecordBytes }));
  }

  /** Records an error within `bytes`, which start at the input's offset. */
  #failWithin(error: unknown, bytes: Buffer): unknown {
    return isRecordError(error) ? this.#fail(this.#located(error, bytes)) : error;
  }

  /** Gives an error within `bytes`, which start at the input's offset, its absolute offset and line. */
  #located(error: RecordError, bytes: Buffer): RecordError {
    const { offset, line } = this.#input;
    return error.moved(offset, line === undefined ? undefined : line + countLines(bytes, 0, error.offset));
  }

  #fail(failure: RecordError): RecordError {
    this.#failure = failure;
    return failure;
  }
}

function limitOf(name: string, bytes: number): number {
  if (!Number.isSafeInteger(bytes) || bytes < 1)
    throw new RangeError(`${name} must be a positive number of bytes, not ${bytes}`);
  return bytes;
}
