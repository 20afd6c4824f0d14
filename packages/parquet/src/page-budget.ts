import { type BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import { parquetErrors } from "./errors.ts";

/** Limits the pages that are in memory together, and the JSON of one list. */
export const MAX_DECODED_BYTES = 1024 ** 3;
/** Writers end dictionaries and pages at about 1 MiB, so this admits their files with any number of columns. */
const BYTES_PER_COLUMN = 4 * 1024 ** 2;

/** Counts the memory of the pages that a reader holds, so that a size is refused before it is allocated. */
export class PageBudget {
  private readonly source: string;
  private readonly limit: number;
  private held = 0;

  constructor(source: string, columns: number, limit = Math.max(MAX_DECODED_BYTES, columns * BYTES_PER_COLUMN)) {
    this.source = source;
    this.limit = limit;
  }

  reserve(bytes: number): void {
    this.held += bytes;
    if (this.held > this.limit) throw parquetErrors.TOO_LARGE({ source: this.source, limit: this.limit });
  }

  release(bytes: number): void {
    this.held -= bytes;
  }
}

/** The memory of one page or dictionary. */
export class PageMemory {
  private readonly budget: PageBudget;
  private readonly pool: BufferPool | undefined;
  private readonly buffers: GrowingBuffer[] = [];
  private reserved = 0;

  /** @param pool Passes buffers on to the next page. Pages live so long that garbage collection frees them late. */
  constructor(budget: PageBudget, pool?: BufferPool) {
    this.budget = budget;
    this.pool = pool;
  }

  /** Announces an allocation. Throws if it exceeds the budget. */
  reserve(bytes: number): void {
    this.reserved += bytes;
    this.budget.reserve(bytes);
  }

  /** Returns a buffer that is valid until `release`. Its size must be covered by `reserve`. */
  allocate(capacity: number): GrowingBuffer {
    const buffer = new GrowingBuffer(capacity, this.pool);
    this.buffers.push(buffer);
    return buffer;
  }

  release(): void {
    this.budget.release(this.reserved);
    for (const { bytes } of this.buffers) this.pool?.release(bytes);
  }
}
