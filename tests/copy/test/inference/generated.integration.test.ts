/** Copies random untyped columns into every typed sink. `MQB_TEST_SEED` selects other columns. */
import { writeFileSync } from "node:fs";
import { randomFrom } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { createShell } from "../shell.ts";
import { type Column, type Format, generateColumns, meaningOf, render } from "./columns.ts";
import { createSinks, type Sink, type Stored } from "./sinks.ts";

const SEED = Number(process.env["MQB_TEST_SEED"] ?? 1);
const PREFIX = 10_000;
const SINKS = await createSinks();

async function copy(sink: Sink, columns: readonly Column[], format: Format, batchSize: number) {
  const shell = await createShell();
  const target = sink.open(shell.dir.path);
  writeFileSync(shell.dir.file(`in.${format}`), render(columns, format));
  return { ...(await shell.run(`mqb copy in.${format} '${target.uri}' --batch-size ${batchSize}`)), ...target };
}

/** Returns the first changed value of each column. */
function changedValues(columns: readonly Column[], { rows }: Stored): string[] {
  return columns.flatMap(({ name, cells }) => {
    const pairs = rows.map((row) => [cells[Number(row["id"])] ?? "", row[name] ?? ""] as const);
    const changed = pairs.find(([cell, stored]) => cell !== stored && meaningOf(cell) !== meaningOf(stored));
    return changed ? `${name}: ${changed.join(" became ")}` : [];
  });
}

/** The most digits before the point, plus the most after it. */
function digitsOf(cells: readonly string[]): number {
  const longest = (pattern: RegExp): number => Math.max(...cells.map((cell) => pattern.exec(cell)?.[1]?.length ?? 0));
  return longest(/^-?(\d+)/) + longest(/\.(\d+)/);
}

function expectedType({ substitutes, lacksLongNumbers }: Sink, { type, cells }: Column): string {
  if (lacksLongNumbers && type === "number" && digitsOf(cells) > 15) return "text";
  return substitutes?.[type] ?? type;
}

function expectEachRowOnce({ rows }: Stored, count: number): void {
  expect([rows.length, new Set(rows.map((row) => row["id"])).size]).toEqual([count, count]);
}

describe.each(["csv", "jsonl"] as const)(`from %s, with the seed ${SEED}`, (format) => {
  const random = randomFrom(SEED + (format === "csv" ? 0 : 1000));
  const early = generateColumns(random, 60, 30);
  const late = generateColumns(random, PREFIX + 1000, PREFIX);

  describe.each(SINKS.filter(({ storesDocuments }) => format === "csv" || !storesDocuments))("$name", (sink) => {
    it.each([7, 1000])("starts with the types of the whole prefix in batches of %i", async (batchSize) => {
      const { code, stderr, read } = await copy(sink, early, format, batchSize);
      expect(code, stderr).toBe(0);
      expect(stderr).not.toMatch(/did not fit|rescued/);

      const stored = await read();
      const expected = early.map((column) => [column.name, expectedType(sink, column)]);
      expect(stored.types).toMatchObject(Object.fromEntries(expected));
      expect(changedValues(early, stored)).toEqual([]);
      expectEachRowOnce(stored, 60);
    });

    it("neither drops nor changes a value after the prefix", { timeout: 300_000 }, async () => {
      const { code, stderr, read } = await copy(sink, late, format, sink.stopsAtMisfit ? 5000 : 400);
      expect(code === 0, stderr).toBe(!sink.stopsAtMisfit);

      const stored = await read();
      expect(changedValues(late, stored)).toEqual([]);
      if (sink.stopsAtMisfit) expect(stderr).toMatch(/csv\.text=\w+_[12]/);
      else expectEachRowOnce(stored, PREFIX + 1000);
    });
  });
});
