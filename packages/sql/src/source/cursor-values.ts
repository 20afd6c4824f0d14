import type { Slab } from "@mqb/core/unstable";
import { compileFields, type FieldFinder, FieldKind, numberText, readString } from "@mqb/json";

/** Reads the position of a row from its cursor columns. */
export class CursorValues {
  private readonly finder: FieldFinder;
  private readonly columns: readonly string[];

  constructor(columns: readonly string[]) {
    this.finder = compileFields(columns.map((column) => [column]));
    this.columns = columns;
  }

  /** Returns `undefined` unless every cursor value is a number or a string. */
  of({ bytes, starts, ends }: Slab, row: number): string | undefined {
    const { finder } = this;
    if (!finder.find(bytes, starts[row]!, ends[row]!)) return undefined;
    const values = this.columns.map((_, i) => {
      const [start, end] = [finder.starts[i]!, finder.ends[i]!];
      if (finder.kinds[i] === FieldKind.number) return numberText(bytes, start, end);
      return finder.kinds[i] === FieldKind.string ? readString(bytes, start, end) : undefined;
    });
    if (values.includes(undefined)) return undefined;
    return values.length === 1 ? values[0] : JSON.stringify(values);
  }
}
