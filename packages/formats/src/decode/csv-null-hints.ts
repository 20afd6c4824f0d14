import type { DecoderOptions } from "./decoder.ts";

/** How database exports write null, and how such a cell appears in a row's JSON after its opening quote. */
const NULL_TEXTS = ["\\N", "NULL"].map((text) => ({ text, tail: Buffer.from(JSON.stringify(text).slice(1)) }));
const UNQUOTED_BACKSLASH_N = /(?:^|[,;|\t])\\N(?:[,;|\t]|$)/m;

/** Reports the first CSV cell that may be null but is read as text, and the first for which the reverse holds. */
export class NullHints {
  private readonly options: DecoderOptions;
  private readonly nullTexts: typeof NULL_TEXTS;
  private checksRows: boolean;
  private checksInput: boolean;

  constructor(options: DecoderOptions) {
    const { csv } = options;
    this.options = options;
    this.nullTexts = NULL_TEXTS.filter(({ text }) => !csv.backslashNull || text !== "\\N");
    this.checksRows = csv.nullMarker === "" && csv.cells?.null_values == null;
    this.checksInput = csv.backslashNull;
  }

  /** @param rows JSON lines. */
  checkRows(rows: Buffer): void {
    if (!this.checksRows) return;
    // The first search is fast, because it starts with a rare byte.
    const found = this.nullTexts.find(({ tail }) => rows.includes(tail) && rows.includes(`":"${tail}`));
    if (!found) return;
    this.checksRows = false;
    this.options.onNullText?.(found.text);
  }

  checkInput(chunk: Buffer): void {
    if (!this.checksInput || !chunk.includes("\\N") || !UNQUOTED_BACKSLASH_N.test(chunk.toString("latin1"))) return;
    this.checksInput = false;
    this.options.onBackslashNull?.();
  }
}
