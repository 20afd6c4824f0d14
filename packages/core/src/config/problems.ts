import type { Problem } from "../errors/diagnostic.ts";
import type { Path } from "../util/path.ts";
import type { problemCodes } from "./problem-codes.ts";

/** Collects diagnostics at a config path. `at` returns a collector for a child path that shares the same list. */
export class Problems {
  readonly path: Path;
  /** Includes the entries of every other path. */
  readonly list: Problem[];

  constructor(path: Path = [], list: Problem[] = []) {
    this.path = path;
    this.list = list;
  }

  at(...steps: Path): Problems {
    return new Problems([...this.path, ...steps], this.list);
  }

  /** Returns `undefined`, so that a caller can report and return in one statement. */
  error(code: keyof typeof problemCodes, message: string, hint?: string): undefined {
    this.add({ level: "error", code, path: [], message, ...(hint === undefined ? {} : { hint }) });
  }

  /** Adds a diagnostic whose path is relative to this collector. */
  add(problem: Problem): void {
    this.list.push({ ...problem, path: [...this.path, ...problem.path] });
  }

  /** Includes the entries of every other path. */
  get errors(): readonly Problem[] {
    return this.list.filter((problem) => problem.level === "error");
  }
}
