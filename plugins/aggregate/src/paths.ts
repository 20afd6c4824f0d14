import { formatPath, type JsonPath } from "@mqb/json";

/** The distinct payload fields that an aggregate reads, which are located in one pass. */
export class Paths {
  readonly list: JsonPath[] = [];

  /** The slot of a path. */
  slot(path: JsonPath): number {
    const index = this.list.findIndex(
      (other) => other.length === path.length && other.every((step, at) => step === path[at]),
    );
    return index >= 0 ? index : this.list.push(path) - 1;
  }

  /** The path of a slot, for error messages. */
  name(slot: number): string {
    return formatPath(this.list[slot]!);
  }
}
