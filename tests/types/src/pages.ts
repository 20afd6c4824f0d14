/** The pages in docs/types. */
import { readFile, writeFile } from "node:fs/promises";
import { type Cell, jsonOf, type Source } from "./matrix.ts";
import type { SourceRow, System } from "./system.ts";

const pathOf = ({ page }: System): URL => new URL(`../../../docs/types/${page}`, import.meta.url);

export function readPage(system: System): Promise<string> {
  return readFile(pathOf(system), "utf8");
}

export function writePage(system: System, text: string): Promise<void> {
  return writeFile(pathOf(system), text);
}

function code(text: string): string {
  const shown = text.replace(/[\n\t]/g, (char) => JSON.stringify(char).slice(1, -1)).replaceAll("|", "\\|");
  return text === "" ? "(none)" : `\`${shown}\``;
}

/** Omits what only makes a column nullable. */
function typeName(declared: string): string {
  return code(
    declared
      .replace(/Nullable\(((?:[^()]|\([^()]*\))*)\)/g, "$1")
      .replace(/ null$|element: | without time zone/g, "")
      .replace(" with time zone", "tz")
      .replace("character varying", "varchar")
      .replace(/^extension<arrow\.(\w+)>$/, "$1"),
  );
}

/** The start of a type's line, which needs no target. */
export function exampleLine({ recordings }: Source, row: SourceRow): string {
  return `| ${typeName(row.column.type)} | ${code(row.literal)} | ${code(jsonOf(recordings[0]!, row))} |`;
}

function table(header: readonly string[], lines: readonly string[]): string {
  return [`| ${header.join(" | ")} |`, `|${" --- |".repeat(header.length)}`, ...lines].join("\n");
}

/**
 * @param examples The results of the first value of each type, in created columns.
 * @param all The results of all values, in created columns.
 */
export function pageOf(
  source: Source,
  sinks: readonly System[],
  examples: readonly Cell[],
  all: readonly Cell[],
): string {
  const isFirstReader = ({ readers }: Cell): boolean => readers === source.recordings[0]!.readers;
  const find = (cells: readonly Cell[], row: SourceRow, sink: System): Cell =>
    cells.find((cell) => cell.row.id === row.id && cell.sink === sink && isFirstReader(cell))!;
  const types = source.examples.map(
    (row) =>
      `${exampleLine(source, row)} ${sinks.map((sink) => typeName(find(examples, row, sink).target)).join(" | ")} |`,
  );
  const edges = source.examples.flatMap((example) => {
    const rows = source.rows.filter(({ column }) => column === example.column);
    const notes = sinks.flatMap((sink) => {
      const { target } = find(all, example, sink);
      const rejected = rows.filter((row) => find(all, row, sink).isRejected).map(({ literal }) => code(literal));
      if (rejected.length > 0) return `${sink.name} rejects ${rejected.join(", ")}`;
      return target === find(examples, example, sink).target ? [] : `${sink.name} uses ${typeName(target)}`;
    });
    const others = rows.slice(1, -1).map(({ literal }) => code(literal));
    return notes.length > 0 ? `| ${typeName(example.column.type)} | ${others.join(", ")} | ${notes.join("; ")} |` : [];
  });
  const { title = source.system.name, note = "" } = source.system;
  return `# ${title} types

${note && `${note}\n`}See [how to read these generated tables](README.md).

${table(["type", "example", "as JSON", ...sinks.map(({ name }) => name)], types)}

## Edge values

${table(["type", "values", "result"], edges)}
`;
}
