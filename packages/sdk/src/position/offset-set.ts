import type { OffsetRange } from "@mqb/core/plugin";

/** A set of integers as sorted ranges. `bounds` alternates between the start of a range and its exclusive end. */
export class OffsetSet {
  private readonly bounds: bigint[] = [];

  /** Reads the result of `toJSON`. */
  static parse(text: string): OffsetSet {
    const set = new OffsetSet();
    let bound = 0n;
    if (text !== "") for (const distance of text.split(" ")) set.bounds.push((bound += BigInt(distance)));
    return set;
  }

  /** The smallest range that contains the set, unless it is empty. */
  get span(): OffsetRange | undefined {
    const { bounds } = this;
    return bounds.length === 0 ? undefined : { from: bounds[0]!, to: bounds.at(-1)! };
  }

  *ranges(): Generator<OffsetRange> {
    const { bounds } = this;
    for (let i = 0; i < bounds.length; i += 2) yield { from: bounds[i]!, to: bounds[i + 1]! };
  }

  /** Whether the set has any offset of a non-empty range. */
  intersects(from: bigint, to: bigint): boolean {
    return this.has(from) || this.countUpTo(to - 1n) > this.countUpTo(from);
  }

  has(offset: bigint): boolean {
    return this.countUpTo(offset) % 2 === 1;
  }

  add(from: bigint, to: bigint): void {
    const { bounds } = this;
    if (bounds.at(-1) === from && from < to) bounds[bounds.length - 1] = to;
    else this.replace(from, to, 0);
  }

  delete(from: bigint, to: bigint): void {
    this.replace(from, to, 1);
  }

  /** Closes the lowest gaps until at most `count` ranges remain. */
  limitRanges(count: number): void {
    this.bounds.splice(1, Math.max(0, this.bounds.length - 2 * count));
  }

  /** The distances between the bounds, which are shorter than the bounds. */
  toJSON(): string {
    return this.bounds.map((bound, i) => bound - (this.bounds[i - 1] ?? 0n)).join(" ");
  }

  /** An end of the range becomes a bound where the number of bounds before it has this `parity`. */
  private replace(from: bigint, to: bigint, parity: number): void {
    if (from >= to) return;
    const [first, last] = [this.countUpTo(from - 1n), this.countUpTo(to)];
    this.bounds.splice(
      first,
      last - first,
      ...(first % 2 === parity ? [from] : []),
      ...(last % 2 === parity ? [to] : []),
    );
  }

  private countUpTo(offset: bigint): number {
    const { bounds } = this;
    let high = bounds.length;
    if (high === 0 || bounds[high - 1]! <= offset) return high;
    let low = 0;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (bounds[middle]! <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
