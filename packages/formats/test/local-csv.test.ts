import type { CellUses } from "@mqb/sdk/unstable";
import { describe, expect, it } from "vitest";
import type { LocalCsvOptions } from "../src/decode/decoder.ts";
import { CONVENTION_SAMPLE_BYTES, type CsvConfig } from "../src/index.ts";
import { decodeAll, decoder, payloads } from "./support.ts";

const NEW_TABLE: CellUses = (names) => names.map(() => ({ action: "convert" }));

interface Setup extends Partial<LocalCsvOptions> {
  readonly csv?: CsvConfig;
  readonly chunkBytes?: number;
}

function optionsOf({ csv, chunkBytes: _, ...given }: Setup) {
  const earlier = { columns: new Map(), hasDecimalComma: false };
  const local: LocalCsvOptions = { uses: NEW_TABLE, isUsed: () => true, earlier, onChosen: () => {}, ...given };
  return { format: "csv", csv: { separator: "auto", null: "", ...csv }, local } as const;
}

function read(text: string, setup: Setup = {}): (string | null)[][] {
  const rows = payloads(decodeAll(text, optionsOf(setup), setup.chunkBytes, 500));
  return rows.map((row) => Object.values(JSON.parse(row) as Record<string, string | null>));
}

function fileOf(separator: string, cells: readonly string[]): string {
  return `id${separator}v\n${cells.map((cell) => `1${separator}"${cell}"\n`).join("")}`;
}

function column(separator: string, cells: readonly string[], setup?: Setup): unknown[] {
  return read(fileOf(separator, cells), setup).map(([, value]) => value);
}

function failure(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    return `${(error as Error).message}; ${(error as { hint?: string }).hint}`;
  }
  return "no error";
}

describe.each([";", ","])("a column in a file separated by %s", (separator) => {
  it.each([
    ["9,50|-0,5|120", "9.50|-0.5|120"],
    ["1.234,56|1.234|1,234", "1234.56|1234|1.234"],
    ["1,234.56|1,234|1.234", "1234.56|1234|1.234"],
    ["1.234.567|1.234", "1234567|1234"],
    ["1 234,5|1\u00a0234|1\u202f234,5", "1234.5|1234|1234.5"],
    ["1'234.50|1’234", "1234.50|1234"],
    ["0,123|1,5E-03", "0.123|1.5E-03"],
    ["0.123|1.234", "0.123|1.234"],
    ["31.01.2026|1.2.2026|2026-03-04", "2026-01-31|2026-02-01|2026-03-04"],
    ["1/31/2026|01/02/2026", "2026-01-31|2026-01-02"],
    ["01/01/2026|31-12-9999", "2026-01-01|9999-12-31"],
    ["2026/01/31|2026.02.01|2026-3-4", "2026-01-31|2026-02-01|2026-03-04"],
    ["31-Jan-2026|1 FEB 26|March 4, 2026", "2026-01-31|2026-02-01|2026-03-04"],
    ["31.01.26|15.12.99", "2026-01-31|1999-12-15"],
    ["31.01.2026 14:30|01.02.2026 09:05:07", "2026-01-31T14:30:00|2026-02-01T09:05:07"],
    ["1/31/2026 2:30 PM|2/1/2026 12:00:01 AM", "2026-01-31T14:30:00|2026-02-01T00:00:01"],
  ])("reads %s as %s", (cells, expected) => {
    expect(column(separator, cells.split("|"))).toEqual(expected.split("|"));
  });

  it.each([
    "1.2.3|1.10.26",
    "1.10.26|20.10.17",
    "2026.1.2|2026.10.3",
    "10.1.2600",
    "192.168.100.200|10.100.200.250",
    "192.168.0.1",
    "007|01,5",
    "+49 30 123|030 123 456",
    "612 345 678|699 111 222",
    "555.123.4567",
    "1,2,3|1,2|4",
    "100,200,300",
    "9,50|n/a",
    "31.01.2026|30.02.2026",
    "12 Market 2026",
    "1,1|1,10",
    "1,3|2|2,4|1,10|1,1",
    "1 234|12E3",
    `0,05|0,${"1".repeat(40)}`,
    "31.01.2026|31.01.2026 14:30",
    "31.01.2026 14:30|2026-01-31T14:30:00Z",
  ])("keeps %s as text", (cells) => {
    expect(column(separator, cells.split("|"))).toEqual(cells.split("|"));
  });

  it.each([
    ["01/02/2026|03/03/2026", "?csv.date_format=DD/MM/YYYY or ?csv.date_format=MM/DD/YYYY"],
    ["1,234|980", "?csv.thousands=, or ?csv.decimal=,"],
    ["13/01/2026|01/13/2026", "?csv.date_format=MM/DD/YYYY"],
    ["9,50|1.5", "?csv.decimal=."],
    ["20.10.17|20.10.21", "?csv.date_format=DD.MM.YY"],
    ["26/01/15|26/02/20|26/03/05", "?csv.date_format=YY/MM/DD or ?csv.date_format=DD/MM/YY"],
    ["31.01.55", "?csv.date_format=DD.MM.YY"],
  ])("returns no row for %s, and offers %s", (cells, options) => {
    const reader = decoder(optionsOf({}));
    reader.feed(Buffer.from(fileOf(separator, ["", ...cells.split("|")])));
    expect(reader.take(1)).toBeUndefined();
    reader.end();

    const text = failure(() => reader.take(1));
    expect(text).toContain('the column "v"');
    expect(text).toContain(`${options} to the CSV source; ?csv.text=v`);
  });
});

describe("a number such as 1.234", () => {
  it("is a fraction in a file with commas, and has two readings in one with semicolons", () => {
    expect(column(",", ["1.234"])).toEqual(["1.234"]);
    expect(failure(() => column(";", ["1.234"]))).toContain("?csv.decimal=. or ?csv.thousands=.");
  });

  it("follows the other columns if they agree", () => {
    expect(read("a;b\n9,50;1.234\n")).toEqual([["9.50", "1234"]]);
    expect(read("a;b\n9.5;1.234\n")).toEqual([["9.5", "1.234"]]);
    expect(read("a;b\n9,50;1.234\nn/a;1\n")[0]).toEqual(["9,50", "1234"]);
    expect(failure(() => read("a;b;c\n9,50;1.5;1.234\n"))).toContain('"c" has a number whose separator');
  });

  it("takes no evidence from lists, addresses or the columns of csv.text", () => {
    expect(read('a,b,c\n"1,2",10.100.200.250,1.234\n"1,2,3",,1\n')[0]).toEqual(["1,2", "10.100.200.250", "1.234"]);
    expect(read('a,b\n"1,2",1.234\n', { csv: { text: "a" } })).toEqual([["1,2", "1.234"]]);
  });

  it("stops in a column that has some text, which a filter may drop", () => {
    expect(failure(() => column(";", ["9,50", "1.234", "n/a"]))).toContain("?csv.thousands=.");
  });

  it("stops in a file with commas after a file with decimal commas", () => {
    const earlier = { columns: new Map(), hasDecimalComma: false };
    column(",", ["9,50"], { earlier });
    expect(failure(() => column(",", ["1.234"], { earlier }))).toContain("?csv.thousands=.");
    expect(column(",", ["1.234", "1.5"], { earlier })).toEqual(["1.234", "1.5"]);
  });
});

it("stops at a column that can be a list beside decimal points", () => {
  expect(failure(() => read('a,b\n"2,1",9.5\n'))).toContain('"a" has values that can be numbers or lists');
});

describe("a comma inside a cell of a comma-separated file", () => {
  it.each(["1,3|2|2,4|1,10", "38,40|42,44|36", "9,50", "3,1|2,10"])("stays text in %s", (cells) => {
    expect(column(",", cells.split("|"))).toEqual(cells.split("|"));
    expect(column("\t", cells.split("|"))).toEqual(cells.replaceAll(",", ".").split("|"));
  });

  it.each(["9,50|9,05", "9,50|120,00", "1,5|12,5"])("is a decimal comma in %s", (cells) => {
    expect(column(",", cells.split("|"))).toEqual(cells.replaceAll(",", ".").split("|"));
  });

  it("does not decide another column if it can be a list", () => {
    expect(read('a,b,c\n"1,2",9.5,1.234\n')).toEqual([["1,2", "9.5", "1.234"]]);
    expect(failure(() => read('a,b\n"1,2",1.234\n'))).toContain("?csv.decimal=. or ?csv.thousands=.");
  });
});

it("takes a date with dots as day first only beside semicolons or decimal commas", () => {
  expect(column(";", ["01.02.2026"])).toEqual(["2026-02-01"]);
  expect(column(";", ["31.01.26"])).toEqual(["2026-01-31"]);
  expect(read("a\tb\n9,50\t01.02.2026\n")).toEqual([["9.50", "2026-02-01"]]);
  expect(column(";", ["01.02.2026", "01.13.2026"])).toEqual(["2026-01-02", "2026-01-13"]);
  expect(failure(() => column(",", ["01.02.2026"]))).toContain("?csv.date_format=MM.DD.YYYY");
  expect(failure(() => column(",", ["26.12.31"]))).toContain("?csv.date_format=YY.MM.DD");
  expect(column(",", ["26.12.31"], { csv: { date_format: "YY.MM.DD" } })).toEqual(["2026-12-31"]);
});

it.each(["9,50 €", "€9,50", "12,5%"])("takes the decimal comma from %s, which stays text", (amount) => {
  expect(read(`a\tb\n${amount}\t1.234\n`)).toEqual([[amount, "1234"]]);
});

describe("a later file", () => {
  const after = (first: string, second: string): unknown => {
    const earlier = { columns: new Map(), hasDecimalComma: false };
    read(first, { earlier });
    return read(second, { earlier });
  };

  it("keeps the order that a column's dates had in the same format", () => {
    expect(after("a,b\n1,31/01/2026\n", "a,b\n2,01/02/2026\n")).toEqual([["2", "2026-02-01"]]);
    expect(after("a,b\n1,01/31/2026\n", "a,b\n2,01/02/2026\n")).toEqual([["2", "2026-01-02"]]);
    expect(failure(() => after("a,b\n1,31.01.2026\n", "a,b\n2,01/02/2026\n"))).toContain("csv.date_format");
  });

  it("keeps the cells of a column that is text", () => {
    expect(after("a;b\n1;n/a\n", "a;b\n2;9,50\n")).toEqual([["2", "9,50"]]);
    expect(after("a;b\n1;7\n", "a;b\n2;9,50\n3;n/a\n")).toEqual([
      ["2", "9,50"],
      ["3", "n/a"],
    ]);
  });

  it.each([
    ["a,b\n1.234,10\n980,12\n", 'a,b\n1.234,"9,05"\n', "read as a decimal point in an earlier file"],
    ["a,b\n1.234,10\n980,12\n", 'a,b\n1.234,"9,50"\n', "?csv.thousands=."],
    ["a,b\n1,2\n", 'a,b\n2,"1,3"\n', "numbers or lists"],
    ["a;b\n1;9,50\n", "a;b\n2;n/a\n", "?csv.null_values=n/a"],
    ["a;b\n1;1,1\n", "a;b\n2;1,10\n", "into text"],
  ])("after %j stops at %j", (first, second, expected) => {
    expect(failure(() => after(first, second))).toContain(expected);
  });
});

it("names no decimal separator for numbers without one", () => {
  const summaries: string[] = [];
  column(",", ["1 234 567"], { onChosen: (summary) => summaries.push(summary) });
  expect(summaries).toEqual(['reading "v" as numbers']);
});

it("takes the order of a date from another column", () => {
  expect(read("a,b\n01/02/2026,01/31/2026\n")).toEqual([["2026-01-02", "2026-01-31"]]);
});

it("obeys an option, and still recognizes the other kind", () => {
  expect(read("a;b;c\n1.234;9,50;31.01.2026\n", { csv: { decimal: "." } })).toEqual([["1.234", "9,50", "2026-01-31"]]);
  expect(read("a;b;c\n01/02/2026;31.01.2026;9,50\n", { csv: { date_format: "MM/DD/YYYY" } })).toEqual([
    ["2026-01-02", "31.01.2026", "9.50"],
  ]);
});

it("reports its choice once", () => {
  const summaries: string[] = [];
  read("a;b;c;d\n9,50;1.234;31.01.2026;7\n1;2;;3\n", { onChosen: (summary) => summaries.push(summary) });
  expect(summaries).toEqual([
    'reading "a", "b" as numbers with a decimal comma and "c" as dates with the day before the month',
  ]);
});

describe("a cell after the sample", () => {
  const late = (separator: string, first: string, last: string): unknown => {
    const padding = "x".repeat(1000);
    const rows = `${padding}${separator}"${first}"\n`.repeat(CONVENTION_SAMPLE_BYTES / padding.length + 1);
    return read(`a${separator}v\n${rows}x${separator}"${last}"\n`, { chunkBytes: 2 << 20 }).at(-1)?.[1];
  };

  it.each([
    [";", "9,50", "1.234", "1234"],
    [";", "7", "9,50", "9.50"],
    [",", "7", "1,234.50", "1234.50"],
    [",", "7", "n/a", "n/a"],
    [",", "", "31.01.2026", "2026-01-31"],
  ])("separated by %s and after %j, %s is %s", (separator, first, last, expected) => {
    expect(late(separator, first, last)).toBe(expected);
  });

  it.each([
    [";", "7", "1.234", "can mark decimals or thousands"],
    [",", "7", "1,234", "can mark decimals or thousands"],
    [";", "9,50", "1.5", "has a value with a decimal point"],
    [",", "1.234", "9,50", "has a value with a decimal comma"],
    [",", "01/31/2026", "13/01/2026", "the day before the month"],
    [",", "", "01/02/2026", "can start with its day or its month"],
    [";", "9,50", "n/a", "?csv.null_values=n/a"],
    [";", "5,50", "k.A.", "?csv.null_values=TEXT"],
    [";", "5,50", "k.A.", "needs a new table"],
    [";", "31.01.2026", "31.01.2026 14:30", "into text"],
    [",", "", "26/01/15", "can start or end with its year"],
  ])("separated by %s and after %j, %s stops", (separator, first, last, expected) => {
    expect(failure(() => late(separator, first, last))).toContain(expected);
  });
});

it("chooses from the start of the file when it resumes", () => {
  const [start, rest] = ["a;b\n9,50;1\n", "2;1.234\n"];
  const options = optionsOf({ head: Buffer.from(start + rest) });
  const first = decoder(optionsOf({}));
  first.feed(Buffer.from(start));
  first.end();
  first.take(1);

  expect(payloads(decodeAll(rest, { ...options, layout: first.layout, offset: start.length }))).toEqual([
    '{"a":"2","b":"1234"}',
  ]);
});

it("reads generated tables back in every convention, or stops if no date shows its order", () => {
  let seed = 94_031;
  const below = (limit: number): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed % limit;
  };
  const locales = ["de-DE", "en-US", "en-GB", "fr-FR", "de-CH", "ja-JP", "pt-BR"];
  let stopped = 0;

  for (let round = 0; round < 300; round++) {
    const locale = locales[below(locales.length)];
    const separator = below(2) === 0 ? ";" : "\t";
    const rows = Array.from({ length: 1 + below(4) }, () => ({
      price: below(10 ** (2 + below(6))) / 100,
      units: below(10 ** (1 + below(6))),
      day: new Date(Date.UTC(2000, 0, below(12_000))),
    }));
    const lines = rows.map(({ price, units, day }) => [
      price.toLocaleString(locale, { minimumFractionDigits: 2 }),
      units.toLocaleString(locale),
      day.toLocaleDateString(locale, { timeZone: "UTC" }),
    ]);
    const text = [["price", "units", "day"], ...lines].map((cells) => `${cells.join(separator)}\n`).join("");
    const expected = rows.map(({ price, units, day }) => [
      price.toFixed(2),
      `${units}`,
      day.toISOString().slice(0, 10),
    ]);

    const isAmbiguous =
      locale !== "ja-JP" &&
      locale !== "de-DE" &&
      !(locale === "de-CH" && separator === ";") &&
      rows.every(({ day }) => day.getUTCDate() <= 12) &&
      rows.some(({ day }) => day.getUTCDate() !== day.getUTCMonth() + 1);
    if (!isAmbiguous) {
      expect(read(text), text).toEqual(expected);
      continue;
    }
    stopped += 1;
    expect(
      failure(() => read(text)),
      text,
    ).toContain("csv.date_format");
  }
  expect(stopped).toBeGreaterThan(0);
});

it("withholds ambiguous rows until a later chunk decides", () => {
  expect(column(",", ["01/02/2026", "31/01/2026"], { chunkBytes: 3 })).toEqual(["2026-02-01", "2026-01-31"]);
});
