import { batchOf, Message } from "@mqb/core/plugin";
import { integer, pick, type Random, randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { CsvEncoder, csvSettings } from "../src/index.ts";
import { decodeAll, payloads, SHORT_FORM, written } from "./support.ts";

const PIECES = [..."abü,;|\t\n\r\"'\\ #()=", "Total", "Orders March", "sep=", "12", "0.5", "NA", "東京"];

function randomText(random: Random): string {
  return Array.from({ length: integer(random, 0, 3) }, () => pick(random, PIECES)).join("");
}

/** Names are trimmed and not numbers. Most cells of a sparse table are null, but no row has only nulls. */
function randomTable(random: Random): Record<string, string | null>[] {
  const candidates = Array.from({ length: integer(random, 1, 5) }, () => randomText(random).trim());
  const names = [...new Set(candidates.map((name) => (/^[\d.,]+$/.test(name) ? `n${name}` : name)))];
  const density = pick(random, [0, 0.3, 1]);
  return Array.from({ length: integer(random, 1, 30) }, () => {
    const filled = pick(random, names);
    return Object.fromEntries(
      names.map((name) => [name, name === filled || random() < density ? randomText(random) : null]),
    );
  });
}

it.each(["auto", "tab"])("a table reads back equal from the CSV that mqb writes (separator %s)", (separator) => {
  const output = csvSettings({ null: "", nested: "json", separator: separator === "auto" ? "," : separator });
  for (let seed = 1; seed <= 3000; seed++) {
    const random = randomFrom(seed);
    const table = randomTable(random);
    const encoder = new CsvEncoder({ csv: output, delimiter: Buffer.from("\n") });
    const batch = batchOf(table.map((row) => new Message(JSON.stringify(row))));
    const text = written(encoder.encode(batch, { columns: undefined, empty: true }));

    const read = () => decodeAll(text, { format: "csv", csv: { ...SHORT_FORM, separator } }, pick(random, [16, 4096]));
    expect(read, JSON.stringify(text)).not.toThrow();
    expect(
      payloads(read()).map((row) => JSON.parse(row)),
      JSON.stringify(text),
    ).toEqual(table);
  }
});
