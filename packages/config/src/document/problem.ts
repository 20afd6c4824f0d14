import type { Problem } from "@mqb/core";
import type { Location, Path, Source } from "./source-map.ts";

/** A problem with its source location. The path is relative to the document root. */
export interface DocumentProblem extends Problem {
  readonly at: Location;
  /** The source line, with secrets masked. */
  readonly excerpt?: Excerpt;
  /** Other locations of the same problem, such as further uses of a missing package. */
  readonly also?: readonly { readonly path: Path; readonly at: Location }[];
}

/** A source line with secrets masked, and the span to underline (zero-based, in UTF-16 code units). */
export interface Excerpt {
  readonly line: string;
  readonly column: number;
  readonly length: number;
}

/** Sorts problems by source, then by position. */
export function inDocumentOrder<P extends DocumentProblem>(problems: readonly P[], sources: readonly Source[]): P[] {
  const order = new Map<string, number>();
  for (const { name } of [...sources, ...problems.map((problem) => problem.at.source)])
    if (!order.has(name)) order.set(name, order.size);
  return problems.toSorted(
    (a, b) => order.get(a.at.source.name)! - order.get(b.at.source.name)! || a.at.offset - b.at.offset,
  );
}
