import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Integers } from "./hybrid-runs.ts";
import type { Writer } from "./json-scalars.ts";
import type { PageMemory } from "./page-budget.ts";

/** A decoded data page. See `DataPage` for its levels. */
export interface DecodedPage {
  readonly entries: number;
  readonly repetitions: Integers | undefined;
  /** Missing if every entry is a value. */
  readonly definitions: Integers | undefined;
  /** The entry to start at, and the number of values before it. */
  readonly firstEntry: number;
  readonly firstValue: number;
  /** The index of each value in the dictionary, if the page uses it. */
  readonly indices: Integers | undefined;
  /** Writes the value at an index of the dictionary, or else of the page. */
  readonly write: Writer<number>;
  /** Is released after the last entry. */
  readonly memory: PageMemory;
}

/** Walks the entries of one column. It holds the pages that were appended and not yet passed. */
export class ColumnCursor {
  /** The definition level of the current entry, or -1 if there is none. */
  definition = -1;
  /** The repetition level of the current entry. It is 0 at the start of a row, and if there is no entry. */
  repetition = 0;
  private readonly maxDefinition: number;
  private page: DecodedPage | undefined;
  /** The pages after `page`. There are several only while a row spans them. */
  private waiting: DecodedPage[] = [];
  private entry = 0;
  private value = 0;

  constructor(maxDefinition: number) {
    this.maxDefinition = maxDefinition;
  }

  clear(): void {
    this.waiting = [];
    this.enter(undefined);
  }

  /** @param page Has at least one entry. */
  append(page: DecodedPage): void {
    if (this.page) this.waiting.push(page);
    else this.enter(page);
  }

  /** Writes the value of the current entry, and moves on. */
  writeValue(out: GrowingBuffer): void {
    if (this.definition !== this.maxDefinition) throw new RangeError("a required value is missing");

    const page = this.page!;
    const value = this.value++;
    page.write(page.indices ? page.indices[value]! : value, out);
    this.advance(page);
  }

  /** Passes the entry of a null or an empty list. */
  skipMissing(): void {
    if (!this.page || this.definition === this.maxDefinition) throw new RangeError("the columns of a field disagree");
    this.advance(this.page);
  }

  private advance(page: DecodedPage): void {
    if (++this.entry < page.entries) this.readLevels(page);
    else {
      page.memory.release();
      this.enter(this.waiting.shift());
    }
  }

  private enter(page: DecodedPage | undefined): void {
    this.page = page;
    this.entry = page?.firstEntry ?? 0;
    this.value = page?.firstValue ?? 0;
    this.definition = -1;
    this.repetition = 0;
    if (page) this.readLevels(page);
  }

  private readLevels({ definitions, repetitions }: DecodedPage): void {
    this.definition = definitions ? definitions[this.entry]! : this.maxDefinition;
    if (repetitions) this.repetition = repetitions[this.entry]!;
  }
}
