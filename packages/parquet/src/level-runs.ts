/** A shorter run is written faster by a loop than by a native call. */
const MIN_FILLED_ENTRIES = 16;
/** Each run has its levels and its length. */
const RUN_WORDS = 2;
const LEVEL_BITS = 16;

/** The memory that the columns of a row group have filled. */
export interface Usage {
  bytes: number;
}

/** The levels of each entry of a column. */
export interface Levels {
  readonly definitions: Uint16Array;
  /** Empty outside of lists. */
  readonly repetitions: Uint16Array;
}

/** Collects levels as runs of equal ones, so that the nulls of a sparse column take no memory. */
export class LevelRuns {
  private readonly usage: Usage;
  private runs = new Uint32Array(16);
  private words = 0;
  /** The last run, which is not in `runs` yet. */
  private levels = 0;
  private length = 0;

  constructor(usage: Usage) {
    this.usage = usage;
  }

  add(definition: number, repetition: number, count: number): void {
    const levels = definition | (repetition << LEVEL_BITS);
    if (levels !== this.levels) {
      this.endRun();
      this.levels = levels;
    }
    this.length += count;
  }

  /** Returns the levels, and removes them. */
  take(isRepeated: boolean): Levels {
    this.endRun();
    const { runs, words } = this;
    let entries = 0;
    for (let at = 0; at < words; at += RUN_WORDS) entries += runs[at + 1]!;

    const definitions = new Uint16Array(entries);
    const repetitions = new Uint16Array(isRepeated ? entries : 0);
    for (let at = 0, entry = 0; at < words; at += RUN_WORDS) {
      const levels = runs[at]!;
      const end = entry + runs[at + 1]!;
      if (end - entry >= MIN_FILLED_ENTRIES) {
        definitions.fill(levels, entry, end);
        repetitions.fill(levels >>> LEVEL_BITS, entry, end);
        entry = end;
      }
      for (; entry < end; entry++) {
        definitions[entry] = levels;
        if (isRepeated) repetitions[entry] = levels >>> LEVEL_BITS;
      }
    }
    this.words = 0;
    return { definitions, repetitions };
  }

  private endRun(): void {
    if (this.length === 0) return;
    if (this.words === this.runs.length) {
      const larger = new Uint32Array(2 * this.words);
      larger.set(this.runs);
      this.runs = larger;
    }

    this.runs[this.words++] = this.levels;
    this.runs[this.words++] = this.length;
    this.length = 0;
    this.usage.bytes += RUN_WORDS * Uint32Array.BYTES_PER_ELEMENT;
  }
}
