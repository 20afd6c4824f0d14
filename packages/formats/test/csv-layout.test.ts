import { describe, expect, it } from "vitest";
import { type CsvConfig, recordCount, recordsBefore } from "../src/index.ts";
import { decodeAll, decoder, payloads, SHORT_FORM } from "./support.ts";

const rowsOf = (input: string | Buffer, csv: CsvConfig, size?: number) =>
  payloads(decodeAll(input, { format: "csv", csv }, size)).map((row) => JSON.parse(row));

function refusal(input: string | Buffer, csv: CsvConfig): string {
  try {
    return JSON.stringify(rowsOf(input, csv));
  } catch (error) {
    const { message, hint } = error as { message: string; hint: string };
    return `${message}; ${hint}`;
  }
}

const TABLE = [
  { id: "1", name: "Lamp, small" },
  { id: "2", name: "Desk" },
];

describe("the short form", () => {
  it.each([
    ["commas", 'id,name\n1,"Lamp, small"\n2,Desk\n'],
    ["semicolons", "id;name\n1;Lamp, small\n2;Desk\n"],
    ["tabs and a byte-order mark", "\ufeffid\tname\r\n1\tLamp, small\r\n2\tDesk"],
    ["a line that names the separator", "\ufeffsep=:\r\nid:name\r\n1:Lamp, small\r\n2:Desk\r\n"],
    ["a padded title", 'Stock,\r\n,\r\nid,name\r\n1,"Lamp, small"\r\n2,Desk\r\n'],
    ["a plain title", 'Stock\nid,name\n1,"Lamp, small"\n2,Desk\n'],
    ["a title with a comma", "Stock, March\n\nid;name\n1;Lamp, small\n2;Desk\n"],
    ["comments", "# Stock\n# March\nid|name\n1|Lamp, small\n2|Desk\n"],
    ["a title and quotes around every cell", '"Stock",""\n"id","name"\n"1","Lamp, small"\n"2","Desk"\n'],
    ["empty rows everywhere", ',\n \nid,name\n,\n1,"Lamp, small"\n   \n , \n2,Desk\n,,,\n,'],
    ["separators at the end", 'id,name,,\n1,"Lamp, small",,\n2,Desk\n'],
    ["a space after each separator", 'id, name\n1, "Lamp, small"\n2, Desk\n'],
    ["aligned columns", "id | name       \n1  | Lamp, small\n2  | Desk       \n"],
    ["spaces after the names", 'id ,name \n1,"Lamp, small"\n2,Desk\n'],
    ["CR line endings", 'id,name\r1,"Lamp, small"\r2,Desk\r'],
    ["CR CR LF line endings", 'id,name\r\r\n1,"Lamp, small"\r\r\n2,Desk\r\r\n'],
  ])("reads %s like a clean file, in chunks of any size", (_, input) => {
    for (const size of [1, 2, 7, 1000]) expect(rowsOf(input, SHORT_FORM, size), `${size}`).toEqual(TABLE);
  });

  it.each([
    ["Item;Price (EUR, net)\nLamp;12,50\n", ["Item", "Price (EUR, net)"]],
    ["id,tags\n1,a;b\n2,c;d\n", ["id", "tags"]],
    [",value\n0,a\n1,b\n", ["", "value"]],
    ["id,,name\n1,x,a\n2,y,b\n", ["id", "", "name"]],
    ["id,name,\n1,a,\n2,b,x\n", ["id", "name", ""]],
    ["tags\na;b\nc\nd\n", ["tags"]],
    ["country,2024,2025\nDE,5,6\n", ["2024", "2025", "country"]],
    ["Item,2025,2024\nRent,5,6\n", ["2024", "2025", "Item"]],
    ["size,10,20,50\nS,1,2,3\n", ["10", "20", "50", "size"]],
    ["0,1,2\n7,8,9\n", ["0", "1", "2"]],
    ["city,2026-01-01\nOslo,5\n", ["city", "2026-01-01"]],
    [",0\n0,5\n1,7\n", ["0", ""]],
    ["country,2024\nDE,5\n", ["2024", "country"]],
    ["country,2020,2021\nDE,2000,2010\n", ["2020", "2021", "country"]],
    ["item,2026-01-01,2026-02-01\nA,10,\n", ["item", "2026-01-01", "2026-02-01"]],
    [",,Total\nEU,DE,10\nEU,FR,20\n", ["", "_2", "Total"]],
    ["name,\nAda,\nBob,vip\nCy,\nDi,x\n", ["name", ""]],
    ["name,\nAda,\nBob,\nCy,vip\n", ["name", ""]],
    ["tag\na\nb;c\nd|e\n", ["tag"]],
    ["Staff,\nname,city\nAda,Oslo\n", ["name", "city"]],
    ["Staff\n\nname;city\nAda;Oslo\n", ["name", "city"]],
    ["Staff\nname,city,team\nAda,Oslo,a\n", ["name", "city", "team"]],
    ["id,2.5\n1,7\n", ["id", "2.5"]],
  ])("finds the header of %j", (input, names) => {
    expect(Object.keys(rowsOf(input, SHORT_FORM)[0])).toEqual(names);
  });

  it("keeps spaces that are not padding, and rows of empty strings", () => {
    expect(rowsOf('a,b\n x , y\n"",""\n', SHORT_FORM)).toEqual([
      { a: " x ", b: " y" },
      { a: "", b: "" },
    ]);
  });

  it.each<[string, RegExp, CsvConfig, number]>([
    ["1,Ada,10\n2,Tom,7\n", /line 1 looks like a record.*csv\.header=false/, { header: false, columns: [] }, 2],
    ["1,25,300\n2,31,100\n", /line 1 looks like a record/, { header: true }, 1],
    ["Ada,1985\nTom,1990\n", /line 1 looks like a record/, { header: true }, 1],
    ["2026-01-31,Ada\n2026-02-01,Tom\n", /line 1 looks like a record/, { header: true }, 1],
    ["ada@example.com\ntom@example.com\n", /line 1 looks like a record/, { header: true }, 1],
    ["Ada,2000\nBob,1500\nCy,300\n", /line 1 looks like a record/, { header: true }, 2],
    ["1001,2500\n1007,300\n", /line 1 looks like a record/, { header: true }, 1],
    [
      "Sales\n\n1,Ada\n2,Tom\n",
      /line 3 looks.*csv\.skip=2&csv\.header=false/,
      { skip: 2, header: false, columns: [] },
      2,
    ],
    ["id,,\n1,a,b\n", /2 columns have no name.*csv\.header=true/, { header: true }, 1],
    ["name,,\nAda,,\nBob,a,b\nCy,,\n", /2 columns have no name.*csv\.header=true/, { header: true }, 3],
    ["name,\nAda,\nBob,vip\nCy,x\nDi,y\n", /header in line 3.*csv\.header=true/, { header: true }, 4],
    ["Preis\n9,99\n12,49\n3,75\n", /one column.*csv\.separator=semicolon/, { separator: "semicolon" }, 3],
    ["name\nBerg,Ada\nReed,Tom\n", /one column.*csv\.separator=semicolon/, { separator: "semicolon" }, 2],
    ["Account:,123\n\nday,sum\n2026-01-15,-9\n", /line 3 looks like the header.*csv\.skip=2/, { skip: 2 }, 1],
    ["Konto:;1\nBank:;B\n\nTag;Text;Wert\n15.01.2026;a;-9,00\n16.01.2026;b;2,00\n", /csv\.skip=3/, { skip: 3 }, 2],
    [`a,b,\n${"1,2,\n".repeat(30)}1,2,note\n`, /line 32.*csv\.trim=false/, { trim: false }, 31],
    ["a;b,c\n1;2,3\n", /may be comma or semicolon.*csv\.separator=semicolon/, { separator: "semicolon" }, 1],
    ["tags\na;b\nc;d\n", /one column.*csv\.separator=comma.*csv\.skip=1/, { separator: "," }, 2],
    ["name\nBerg, Ada\nReed, Tom\n", /one column.*csv\.separator=semicolon/, { separator: "semicolon" }, 2],
    ["By,Ada\nid,name,n\n1,a,2\n2,b,3\n", /line 2 looks like the header.*csv\.skip=1/, { skip: 1 }, 2],
    ["Who,,What\nid,name,n\n1,a,2\n", /line 2 looks like the header.*csv\.skip=1/, { skip: 1 }, 1],
    ["id,weight\n,kg\n1,5\n2,6\n", /line 2 looks like a row of units.*csv\.skip=0/, { skip: 0 }, 3],
    ["Sales,\nid,n\n1,5\n2,6\nTotal,11\n,\n", /byte 29 looks like a row of totals.*csv\.skip=1/, { skip: 1 }, 3],
    ['id,n\n1,"$1,200.50"\n2,($5.00)\n3, $- \nTotal,"$1,195.50"\n', /row of totals/, { skip: 0 }, 4],
    ["id;n;p\n1;1 200,50 €;40%\n2;5,00 €;60%\nSumme;1 205,50 €;100%\n", /row of totals/, { skip: 0 }, 3],
    ["id;n\n1;CHF 1'200.50\n2;CHF 5.00\nGesamtsumme;CHF 1'205.50\n", /row of totals/, { skip: 0 }, 3],
    ['a,b\n1,"say \\"hi\\""\n', /line 2.*backslash.*csv\.escape=0x5c/, { escape: "0x5c" }, 1],
    ['a,b\n1,"say \\", hi"\n', /line 2.*csv\.escape=0x5c/, { escape: "0x5c" }, 1],
    ["a,b\nx,1,2\n", /has 3 fields(?!.*on_ragged).*csv\.columns/, { columns: ["row", "a", "b"] }, 1],
  ])("stops at %j, and names an option that reads it", (input, reason, remedy, count) => {
    expect(refusal(input, SHORT_FORM)).toMatch(reason);
    expect(rowsOf(input, { ...SHORT_FORM, ...remedy })).toHaveLength(count);
  });

  it("stops at a file that only seems to be UTF-16", () => {
    const text = Buffer.from("id,name\n1,Ada\n").toString("utf16le");
    expect(refusal(text, { ...SHORT_FORM, encoding: "utf-16" })).toContain("in.dat is not valid utf-16le");
  });

  it("names the line above the records that is not UTF-8", () => {
    const text = Buffer.from("Sales,\nid,größe\n1,5\n", "latin1");
    expect(refusal(text, SHORT_FORM)).toContain("byte 7 (line 2): the line is not valid UTF-8");
  });

  it("keeps empty rows with empty_rows: keep", () => {
    expect(rowsOf("a,b\n,\n", { ...SHORT_FORM, empty_rows: "keep" })).toEqual([{ a: null, b: null }]);
  });

  it("reports what it chose and skipped", () => {
    const reports: unknown[] = [];
    const listeners = { onLayout: (text: string) => reports.push(text), onEmptyRows: (n: number) => reports.push(n) };
    decodeAll("Stock;;\n;;\nid; n;\n1; 2;\n;;\n;;\n", { format: "csv", csv: SHORT_FORM, ...listeners });
    expect(reports).toEqual([
      'skipped 2 line(s) above the header, with the title "Stock"; the separator is semicolon; ' +
        "spaces next to the separators are skipped; the separators at the end of each line are skipped",
      2,
    ]);
  });

  it("numbers the records as if nothing were skipped", () => {
    const input = "Stock,\n,\nid,n\n1,a\n,\n\n2,b\n,\n,\n,\n3,c\n,\n";
    for (const max of [1, 2, 3, 100]) {
      let count = 0;
      const numbers = decodeAll(input, { format: "csv", csv: SHORT_FORM }, 1000, max).flatMap((decoded) => {
        const first = count;
        count += recordCount(decoded);
        return Array.from(decoded.batch, (_, index) => first + recordsBefore(decoded.numbers, index));
      });
      expect([numbers, count], `${max}`).toEqual([[2, 4, 8], 10]);
    }
  });

  it("returns the first row of an open stream at once, or for a single column after a pause", () => {
    const wide = decoder({ format: "csv", csv: SHORT_FORM });
    wide.feed(Buffer.from("a,b\n1,2\n"));
    expect(wide.take(10)?.batch.length).toBe(1);

    const narrow = decoder({ format: "csv", csv: SHORT_FORM });
    narrow.feed(Buffer.from("a\nx\n"));
    expect([narrow.take(10), narrow.holdsRecord, narrow.pending]).toEqual([undefined, true, 0]);
    narrow.flush?.();
    expect(narrow.take(10)?.batch.length).toBe(1);
  });
});

describe("the long form", () => {
  it("keeps names, empty rows and unnamed columns as they are written", () => {
    expect(rowsOf("a, b,\n1, 2,\n,,\n", {})).toEqual([
      { a: "1", " b": " 2", "": "" },
      { a: "", " b": "", "": "" },
    ]);
  });

  it.each<[string, RegExp, CsvConfig, number]>([
    ["Stock,\n,\nid,n\n1,2\n", /title.*line 3.*csv\.skip=2/, { skip: 2 }, 1],
    ["id,,\n1,a,b\n", /csv\.header=true/, { header: true }, 1],
    ["a;b\n1;2\n", /one column.*csv\.separator=semicolon/, { separator: "," }, 1],
    ["a\tb\n1\t2\n", /one column.*csv\.separator=tab/, { separator: "tab" }, 1],
    ["1,Ada\n2,Tom\n", /csv\.header=false/, { header: false, columns: [] }, 2],
  ])("stops at %j, and names an option that reads it", (input, reason, remedy, count) => {
    expect(refusal(input, {})).toMatch(reason);
    expect(rowsOf(input, remedy)).toHaveLength(count);
  });
});
