import { formatPath } from "@mqb/core";
import type { DocumentProblem, Excerpt } from "./document/problem.ts";

export interface RenderOptions {
  /** Appends the source line with a caret under the problem. Default: false. */
  readonly frame?: boolean;
  /** Default: false. */
  readonly color?: boolean;
}

const COLORS = { error: 31, warning: 33, note: 36 } as const;
/** Longer lines are truncated around the problem. */
const WIDTH = 120;

/**
 * Formats a problem as one line: `config.yml:12:7 routes.r.output.file.pth: …`. A value set by an override variable
 * shows the variable name instead of line and column.
 */
export function renderProblem(problem: DocumentProblem, options: RenderOptions = {}): string {
  const { source, line, column } = problem.at;
  const { color = false } = options;
  const path = formatPath(problem.path);
  const hint = problem.hint === undefined ? "" : `; ${problem.hint}`;
  const location = `${source.name}${line > 0 ? `:${line}:${column}` : ""}${path ? ` ${path}` : ""}`;
  const code = COLORS[problem.level];
  const text = `${paint(location, 1, color)}: ${paint(problem.message, code, color)}${hint}`;
  if (!options.frame || !problem.excerpt || line === 0) return text;
  return `${text}\n${frameOf(problem.excerpt, line, (part) => paint(part, code, color))}`;
}

/**
 * The line with its number, and a caret under the problem:
 *
 *     12 |       pth: out.jsonl
 *        |       ^^^
 */
function frameOf({ line, column, length }: Excerpt, number: number, mark: (text: string) => string): string {
  const start = line.length <= WIDTH ? 0 : Math.max(0, Math.min(column - WIDTH / 3, line.length - WIDTH));
  const visible = line.slice(start, start + WIDTH);
  const before = start > 0 ? "… " : "";
  const after = start + WIDTH < line.length ? " …" : "";
  // Preserve tabs so that the caret lines up at any tab width.
  const indent = (before.replace(/./g, " ") + visible.slice(0, column - start)).replace(/[^\t]/g, " ");
  const carets = "^".repeat(Math.max(1, Math.min(length, visible.length - (column - start))));
  const gutter = String(number).padStart(5);
  return `${gutter} | ${before}${visible}${after}\n${" ".repeat(5)} | ${indent}${mark(carets)}`;
}

function paint(text: string, code: number, color: boolean): string {
  return color ? `\x1b[${code}m${text}\x1b[0m` : text;
}
