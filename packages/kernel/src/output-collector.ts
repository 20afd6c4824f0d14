import type { Arena } from "./arena.ts";

/** Allocates a buffer of exactly `size` bytes, which the slab's consumer then owns. */
export type Allocate = (size: number) => Buffer;

const EMPTY = Buffer.alloc(0);

/** Collects the output of one or more runs. The output of a single run is copied only once. */
export class OutputCollector {
  readonly #allocate: Allocate;
  readonly #parts: Buffer[] = [];
  size = 0;

  constructor(allocate: Allocate) {
    this.#allocate = allocate;
  }

  /** Copies the output of the last run out of the arena. */
  add(arena: Arena, written: number): void {
    if (written === 0) return;
    const { memory, layout } = arena;
    const part = this.#allocate(written);
    memory.copy(part, 0, layout.output, layout.output + written);
    this.#parts.push(part);
    this.size += written;
  }

  get bytes(): Buffer {
    if (this.#parts.length <= 1) return this.#parts[0] ?? EMPTY;
    const bytes = this.#allocate(this.size);
    let at = 0;
    for (const part of this.#parts) at += part.copy(bytes, at);
    return bytes;
  }
}
