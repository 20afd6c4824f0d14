import type { Arena } from "./arena.ts";
import { CFG } from "./layout.ts";

/** Column names as the JSON fragments that precede each value: `{"a":"`, then `","b":"`. */
export class CsvKeys {
  readonly #fragments: readonly Buffer[];
  readonly count: number;
  /** The size of the table and fragments in bytes. */
  readonly size: number;
  /** The free space required after the start of a field, so that fragments can be written without bounds checks. */
  readonly slack: number;

  constructor(columns: readonly string[]) {
    this.#fragments = columns.map((name, index) => Buffer.from(`${index === 0 ? "{" : '",'}${JSON.stringify(name)}:"`));
    this.count = columns.length;
    let size = columns.length * 8;
    let longest = 0;
    for (const fragment of this.#fragments) {
      size = align(size) + fragment.length;
      longest = Math.max(longest, fragment.length);
    }
    this.size = align(size);
    this.slack = 64 + 2 * align(longest);
  }

  /** Writes the table and fragments to the arena's key area and updates its configuration. */
  load(arena: Arena): void {
    const { memory, words, layout } = arena;
    words[CFG.keys] = layout.keys;
    words[CFG.keyCount] = this.#fragments.length;
    let address = align(layout.keys + this.#fragments.length * 8);
    this.#fragments.forEach((fragment, index) => {
      words[layout.keys / 4 + index * 2] = address;
      words[layout.keys / 4 + index * 2 + 1] = fragment.length;
      fragment.copy(memory, address);
      address = align(address + fragment.length);
    });
  }
}

function align(size: number): number {
  return Math.ceil(size / 16) * 16;
}
