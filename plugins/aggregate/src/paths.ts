import { formatPath, type JsonPath } from "@mqb/json";

/** The distinct payload fields that an aggregate reads, which are located in one pass. */
export class Paths {
  readonly list: JsonPath[] = [];

  /** The slot of a path. */
  slot(path: JsonPath): number {
    const known = this.list.findIndex(
      (one) => one.length === path.length && one.every((step, at) => step === path[at]),
    );
    return known >= 0 ? known : this.list.push(path) - 1;
  }

  /** The path of a slot, for error messages. */
  name(slot: number): string {
    return formatPath(this.list[slot]!);
  }
}
