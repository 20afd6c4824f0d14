import { readdirSync, readFileSync } from "node:fs";
import { parse } from "yaml";

export type Level = "error" | "warning" | "note";

/** One configuration error and the expected message. */
export interface Row {
  readonly section: string;
  readonly what: string;
  /** The document. */
  readonly document: string;
  readonly level: Level;
  /** One message must contain all of them, ignoring case. Its location counts as part of it. */
  readonly names: readonly string[];
  /** Strings that no message may contain. */
  readonly never: readonly string[];
  /** Packages that are not installed. */
  readonly without: readonly string[];
  /** The test that covers an error detected only at startup. */
  readonly start?: string;
}

interface RawRow extends Readonly<Partial<Record<Level, readonly string[]>>> {
  readonly what: string;
  /** A route without irrelevant sides. `whole` marks a complete document. */
  readonly yaml: string;
  readonly whole?: "route" | "document";
  readonly never?: readonly string[];
  readonly without?: readonly string[];
  readonly start?: string;
}

const folder = new URL("rows/", import.meta.url);
const LEVELS: readonly Level[] = ["error", "warning", "note"];

export function readRows(): Row[] {
  return readdirSync(folder)
    .sort()
    .flatMap((file) => {
      const written = parse(readFileSync(new URL(file, folder), "utf8")) as RawRow[];
      return written.map((row) => readRow(row, file.replace(".yaml", "")));
    });
}

function readRow(row: RawRow, section: string): Row {
  const { what, never = [], without = [], start } = row;
  const level = LEVELS.find((item) => row[item])!;
  const names = row[level]!;
  const document = documentOf(row);
  return {
    section,
    what,
    document,
    level,
    names,
    never,
    without,
    ...(start === undefined ? {} : { start }),
  };
}

function documentOf({ yaml, whole }: RawRow): string {
  if (whole === "document") return yaml;
  if (whole === "route") return `routes: {r: ${yaml}}`;
  const written = parse(yaml, { logLevel: "silent" }) as Readonly<Record<string, unknown>>;
  const missing = ["input", "output"].filter((side) => !(side in written));
  const sides = missing.map((side) => `${side}: {memory: {topic: ${side === "input" ? "in" : "out"}}}, `);
  return `routes: {r: {${sides.join("")}${yaml.slice(1)}}`;
}
