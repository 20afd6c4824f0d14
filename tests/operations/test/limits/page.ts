import { readFileSync } from "node:fs";

export const HEAP_MEBIBYTES = 256;

const PAGE = new URL("../../../../docs/reference/limits.md", import.meta.url);
const UNITS: Readonly<Record<string, number>> = { KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3 };

export interface Limit {
  readonly name: string;
  readonly value: number;
}

/** Reads the limits from the generated page, so that the tests verify the numbers that users see. */
export function listedLimits(): Limit[] {
  const sections = readFileSync(PAGE, "utf8").split(/^## /m);
  return sections.flatMap((text) => {
    const table = text.split("\n\n").find((paragraph) => paragraph.startsWith("| Name |")) ?? "";
    const rows = table.split("\n").slice(2);
    return rows.map((row) => {
      const [, name = "", limit = ""] = row.split(/ ?\| ?/);
      return { name, value: readValue(limit) };
    });
  });
}

/** Reads `1,024`, `64 MiB` or `heap / 256`. */
function readValue(text: string): number {
  const [first = "", unit = "", divisor] = text.replaceAll(",", "").split(" ");
  if (first === "heap") return Math.floor((HEAP_MEBIBYTES * 1024 ** 2) / Number(divisor));
  return Number(first) * (UNITS[unit] ?? 1);
}
