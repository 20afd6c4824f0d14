import { BACKSLASH_N, CFG, DELIMITER, FLAG, NULL_MARKER, RES, SLOT_STRIDE, STATUS } from "../layout.ts";
import { ESCAPES, writeEscape } from "./escape.ts";

const LF = 10;
const CR = 13;
const SPACE = 32;
const QUOTE = 34;
const BACKSLASH = 92;
const LETTER_L = 108;

const PLAIN = 0;
const ESCAPED = 1;
const SEPARATOR = 2;
const DELIMITED = 3;

/**
 * Converts CSV records to JSON lines in one pass.
 *
 * Input: [inp, inEnd) starts with a record. The delimiter and an LF are written at inEnd, and 32 more bytes may be
 * read. `CFG` holds the dialect and keyCount x {u32 address, u32 length} of the fragments `{"a":"`, `","b":"`, …
 *
 * Output: record i spans `slots[i]` to `slots[i + STRIDE]`, relative to CFG.outBase, and is followed by LF. `slots[i +
 * 2 STRIDE]` is its input end, relative to CFG.inBase. Stops before a record would exceed outLimit, but may write 64
 * bytes and two fragments past it. Ragged rows are listed at CFG.ragged as {index, start, end, fields, preceding
 * lines}. `RES` holds the bytes consumed and written, status, counts, LFs consumed and error position.
 */
export function createCsvLoop(memory: Buffer, words: Uint32Array) {
  const classes = new Uint8Array(256);
  let classesFor = -1;

  function classify(separator: number, first: number): void {
    const key = separator * 256 + first;
    if (key === classesFor) return;
    classesFor = key;
    for (let byte = 0; byte < 256; byte++) classes[byte] = ESCAPES[byte] === 0 ? PLAIN : ESCAPED;
    classes[first] = DELIMITED;
    classes[separator] = SEPARATOR;
  }

  function delimited(p: number, inEnd: number, length: number): boolean {
    if (p < inEnd && p + length > inEnd) return false;
    for (let i = 1; i < length; i++) if (memory[p + i] !== memory[DELIMITER + i]) return false;
    return true;
  }

  function isNull(p: number, length: number): boolean {
    if (length === 2 && words[CFG.backslashNull] !== 0 && memory.readUInt16LE(p) === BACKSLASH_N) return true;
    if (length !== words[CFG.nullLength]) return false;
    for (let i = 0; i < length; i++) if (memory[p + i] !== memory[NULL_MARKER + i]) return false;
    return true;
  }

  function isBlank(from: number, to: number): boolean {
    for (let p = from; p < to; p++) if (memory[p] !== SPACE) return false;
    return true;
  }

  function isEmptyRow(from: number, to: number, separator: number, quote: number): boolean {
    for (let p = from; p < to; p++) {
      const c = memory[p]!;
      if (c !== separator && (c !== SPACE || c === quote)) return false;
    }
    return true;
  }

  /** Returns the end of the output, which exceeds `outLimit` if the text does not fit. */
  function writeVerbatim(from: number, to: number, out: number, outLimit: number): number {
    let o = out;
    for (let p = from; p < to && o <= outLimit; p++) {
      const c = memory[p]!;
      if (ESCAPES[c] === 0) memory[o++] = c;
      else o = writeEscape(memory, o, c, ESCAPES[c]!);
    }
    return o;
  }

  return function csv(
    inp: number,
    inEnd: number,
    out: number,
    outLimit: number,
    slot: number,
    max: number,
    final: number,
  ): number {
    const keys = words[CFG.keys]!;
    const keysEnd = keys + words[CFG.keyCount]! * 8;
    const separator = words[CFG.separator]!;
    const quote = words[CFG.quote]!;
    const escapeByte = words[CFG.escape]!;
    const flags = words[CFG.flags]!;
    const maxField = words[CFG.maxField]!;
    const maxRecord = words[CFG.maxRecord]!;
    const inBase = words[CFG.inBase]!;
    const outBase = words[CFG.outBase]!;
    const delimiterLength = words[CFG.delimiterLength]!;
    const first = memory[DELIMITER]!;
    const raggedEnd = words[CFG.raggedEnd]!;
    const dropCr = (flags & FLAG.dropCr) !== 0;
    const skipsLeading = (flags & FLAG.skipLeadingSpaces) !== 0;
    const trimsTrailing = (flags & FLAG.trimTrailingSpaces) !== 0;
    const maxFields = words[CFG.keyCount]! + words[CFG.trailingFields]!;
    let ragged = words[CFG.ragged]!;
    classify(separator, first);

    let delimiterLines = 0;
    for (let i = 0; i < delimiterLength; i++) {
      memory[inEnd + i] = memory[DELIMITER + i]!;
      if (memory[DELIMITER + i] === LF) delimiterLines++;
    }
    memory[inEnd + delimiterLength] = LF;

    let p = inp;
    let o = out;
    let n = 0;
    let status: number = STATUS.inputUsed;
    let short = 0;
    let long = 0;
    let lines = 0;
    let recordStart = p;
    let recordOut = o;
    let recordLines = 0;
    let errorAt = 0;

    for (;;) {
      recordStart = p;
      recordOut = o;
      recordLines = lines;
      if (p >= inEnd) break;
      if (n >= max || ragged + 20 > raggedEnd) {
        status = STATUS.maxReached;
        break;
      }
      let c = memory[p]!;
      if (c === first && delimited(p, inEnd, delimiterLength)) {
        p += delimiterLength;
        lines += delimiterLines;
        continue;
      }
      if (dropCr && c === CR && memory[p + 1] === LF) {
        if (p + 1 >= inEnd && final === 0) break;
        p += 2;
        lines++;
        continue;
      }
      let key = keys;
      let fields = 0;
      let surplus = false;
      let hasSurplusText = false;
      let fieldStart = p;
      let ended = false;
      let full = false;
      let open = false;
      let cr = 0;
      // The next fragment begins with a closing quote. After a null, that byte becomes its last letter.
      let nullEnd = 0;
      for (;;) {
        while (skipsLeading && memory[p] === SPACE && !(first === SPACE && delimited(p, inEnd, delimiterLength))) p++;
        fieldStart = p;
        const fieldOut = o;
        if (o > outLimit) {
          full = true;
          break;
        }
        fields++;
        if (key < keysEnd) {
          let from = words[key >> 2]!;
          const to = from + words[(key >> 2) + 1]!;
          while (from < to) memory[o++] = memory[from++]!;
          key += 8;
        } else surplus = true;
        const valueOut = o;
        let quoteEnd = 0;
        if (memory[p] === quote) {
          p++;
          for (;;) {
            c = memory[p]!;
            if (c === quote) {
              if (memory[p + 1] !== quote) {
                p++;
                break;
              }
              p++;
            } else if (c === escapeByte) {
              if (p + 1 >= inEnd) {
                open = true;
                break;
              }
              c = memory[++p]!;
            } else if (c === LF && p >= inEnd) {
              open = true;
              break;
            }
            const letter = ESCAPES[c]!;
            if (letter === 0) memory[o++] = c;
            else {
              if (c === LF) lines++;
              o = writeEscape(memory, o, c, letter);
            }
            p++;
            if (o > outLimit) {
              full = true;
              break;
            }
          }
          if (open || full) break;
          quoteEnd = p;
        }
        for (;;) {
          while (o <= outLimit && classes[(c = memory[p]!)] === PLAIN) {
            memory[o++] = c;
            p++;
          }
          if (o > outLimit) {
            full = true;
            break;
          }
          if (c === separator) break;
          if (c === first && delimited(p, inEnd, delimiterLength)) {
            ended = true;
            break;
          }
          if (dropCr && c === CR && memory[p + 1] === LF) {
            p++;
            cr = 1;
            ended = true;
            break;
          }
          const letter = ESCAPES[c]!;
          if (letter === 0) memory[o++] = c;
          else {
            if (c === LF) lines++;
            o = writeEscape(memory, o, c, letter);
          }
          p++;
        }
        if (full) break;
        let textEnd = p - cr;
        // A closing quote ends this scan, so quoted spaces stay.
        if (trimsTrailing) for (; textEnd > fieldStart && memory[textEnd - 1] === SPACE; textEnd--) o--;
        // In an incomplete field, the last bytes may be the start of the delimiter.
        const isComplete = p < inEnd || final !== 0;
        if (quoteEnd !== 0 && !isBlank(quoteEnd, textEnd)) {
          if ((flags & FLAG.rejectBackslashQuotes) !== 0 && memory[quoteEnd - 2] === BACKSLASH && isComplete) {
            status = STATUS.backslashQuote;
            break;
          }
          if ((flags & FLAG.keepStrayQuotes) !== 0) {
            o = writeVerbatim(fieldStart, textEnd, valueOut, outLimit);
            full = o > outLimit;
            if (full) break;
          }
        }
        if (p - cr - fieldStart > maxField && isComplete) {
          status = STATUS.fieldTooLong;
          break;
        }
        if (surplus) {
          if (o !== fieldOut) hasSurplusText = true;
          o = fieldOut;
        } else if (isNull(fieldStart, textEnd - fieldStart)) {
          if (nullEnd !== 0) memory[nullEnd] = LETTER_L;
          o = nullEnd = valueOut - 1 + memory.write("nul", valueOut - 1, "latin1");
        }
        if (ended) break;
        p++;
      }
      if (full) {
        status = STATUS.outputFull;
        break;
      }
      errorAt = fieldStart - inp;
      if (status !== STATUS.inputUsed) break;
      if (open || (p >= inEnd && final === 0)) {
        // Incomplete: wait for more input, unless the field already exceeds the limit without a partial delimiter.
        if (p - fieldStart > maxField + delimiterLength) status = STATUS.fieldTooLong;
        else if (p - recordStart > maxRecord + delimiterLength) status = STATUS.recordTooLong;
        else if (final !== 0) status = STATUS.unterminatedQuote;
        break;
      }
      if (p - cr - recordStart > maxRecord) {
        status = STATUS.recordTooLong;
        break;
      }
      if ((flags & FLAG.markEmptyRows) !== 0 && isEmptyRow(recordStart, p - cr, separator, quote)) {
        memory[recordOut] = LF;
        o = recordOut + 1;
      } else {
        if (key !== keysEnd && (flags & FLAG.fillShort) !== 0) {
          for (let missing = key; missing < keysEnd && o <= outLimit; missing += 8) {
            let from = words[missing >> 2]!;
            const to = from + words[(missing >> 2) + 1]!;
            while (from < to) memory[o++] = memory[from++]!;
          }
          if (o > outLimit) {
            status = STATUS.outputFull;
            break;
          }
        }
        memory[o] = QUOTE;
        memory[o + 1] = 125;
        memory[o + 2] = LF;
        o += 3;
        if (nullEnd !== 0) memory[nullEnd] = LETTER_L;
        if (!hasSurplusText && fields <= maxFields) surplus = false;
        if (surplus || key !== keysEnd) {
          if (surplus) long++;
          else short++;
          if ((flags & FLAG.listRagged) !== 0) {
            const at = ragged >> 2;
            words[at] = n;
            words[at + 1] = recordStart - inBase;
            words[at + 2] = p - inBase;
            words[at + 3] = fields;
            words[at + 4] = recordLines;
            ragged += 20;
          }
        }
      }
      p += delimiterLength;
      lines += delimiterLines;
      const at = slot >> 2;
      words[at] = recordOut - outBase;
      words[at + SLOT_STRIDE / 4] = o - 1 - outBase;
      words[at + SLOT_STRIDE / 2] = Math.min(p, inEnd) - inBase;
      slot += 4;
      n++;
    }
    if (recordStart > inEnd) recordStart = inEnd;
    words[RES.consumed] = recordStart - inp;
    words[RES.written] = recordOut - out;
    words[RES.status] = status;
    words[RES.short] = short;
    words[RES.long] = long;
    words[RES.lines] = recordLines;
    words[RES.ragged] = (ragged - words[CFG.ragged]!) / 20;
    words[RES.errorAt] = errorAt;
    return n;
  };
}
