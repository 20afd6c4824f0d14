/** Generates untyped columns, and compares stored values with them. Nothing here uses mqb's inference. */
import { integer, pick, type Random } from "@mqb/testkit";

export type TypeClass = "integer" | "number" | "boolean" | "date" | "timestamp" | "text";
export type Format = "csv" | "jsonl";

interface Family {
  readonly type: TypeClass;
  /** Families whose types have one name, but that cannot share a column, differ in this. */
  readonly variant?: string;
  cell(random: Random): string;
}

const day = (random: Random): string =>
  `20${integer(random, 10, 39)}-0${integer(random, 1, 9)}-1${integer(random, 0, 9)}`;
const time = (random: Random): string => `1${integer(random, 0, 9)}:${integer(random, 10, 59)}`;
const seconds = (random: Random): string => pick(random, ["", ":00", ":07", ":07.25"]);

const FAMILIES = {
  count: { type: "integer", cell: (random) => String(integer(random, -50, 5000)) },
  serial: { type: "integer", cell: (random) => `900719925474099${integer(random, 100, 999)}` },
  price: { type: "number", cell: (random) => `${integer(random, 0, 999)}.${integer(random, 10, 99)}` },
  ratio: { type: "number", cell: (random) => pick(random, [".097", "-.5", "2.5e-05", "1.25E+3"]) },
  double: { type: "number", cell: (random) => String(1 + random() / 3) },
  exact: { type: "number", cell: (random) => `${integer(random, 1, 99)}.0000000000000000001` },
  flag: { type: "boolean", cell: (random) => pick(random, ["TRUE", "False", "true", "false"]) },
  day: { type: "date", cell: day },
  local: { type: "timestamp", cell: (random) => `${day(random)} ${time(random)}${seconds(random)}` },
  instant: {
    type: "timestamp",
    variant: "utc",
    cell: (random) => `${day(random)}T${time(random)}${seconds(random)}${pick(random, ["Z", "+02:00", "-03:30"])}`,
  },
  zip: { type: "text", cell: (random) => `0${integer(random, 1000, 9999)}` },
  word: { type: "text", cell: (random) => pick(random, ["n/a", "+4930123", "2031-02-30", "1.2.3"]) },
} satisfies Record<string, Family>;

export interface Column {
  readonly name: string;
  /** The type of all cells together. */
  readonly type: TypeClass;
  /** An empty cell stands for null. */
  readonly cells: readonly string[];
}

/**
 * Returns three columns for each family: one without a surprise, and two with one cell of a random family.
 * @param firstSurprise The least index of such a cell.
 */
export function generateColumns(random: Random, rows: number, firstSurprise: number): Column[] {
  const families = Object.entries<Family>(FAMILIES);
  return families.flatMap((own) => {
    const [name, family] = own;
    const related = families.filter(([, other]) => isNumeric(other) === isNumeric(family));

    return [own, pick(random, related), pick(random, families)].map(([surpriseName, surprise], index) => {
      const cells = Array.from({ length: rows }, () => (random() < 0.05 ? "" : family.cell(random)));
      cells[integer(random, firstSurprise, rows - 1)] = surprise.cell(random);
      return { name: `${name}_${surpriseName}_${index}`, type: unite(family, surprise), cells };
    });
  });
}

function isNumeric({ type }: Family): boolean {
  return type === "integer" || type === "number";
}

function unite(first: Family, second: Family): TypeClass {
  if (first.type === second.type && first.variant === second.variant) return first.type;
  return isNumeric(first) && isNumeric(second) ? "number" : "text";
}

const NUMBER = /^(-?)(?=\.?\d)(0|[1-9]\d*)?(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const BOOLEAN = /^(?:true|false)$/i;
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[T ]([\d:.]+)(Z|[+-][\d:]+)?$/;

/** Returns the text of a file. The field `id` is the index of the row. */
export function render(columns: readonly Column[], format: Format): string {
  const lines = (columns[0]?.cells ?? []).map((_, id) => {
    if (format === "csv") return [id, ...columns.map(({ cells }) => cells[id])].join();
    return `{"id":${id},${columns.map(({ name, cells }) => `"${name}":${toJson(cells[id] ?? "")}`).join()}}`;
  });
  if (format === "csv") lines.unshift(["id", ...columns.map(({ name }) => name)].join());
  return `${lines.join("\n")}\n`;
}

function toJson(cell: string): string {
  if (cell === "") return "null";
  if (BOOLEAN.test(cell)) return cell.toLowerCase();
  return NUMBER.test(cell) ? cell.replace(/^(-?)\./, "$10.") : `"${cell}"`;
}

/** Two spellings of one value have the same meaning. Every digit counts, and so does the leading zero of an identifier. */
export function meaningOf(text: string): string {
  if (BOOLEAN.test(text)) return text.toLowerCase();

  const [, date, clock, zone = "Z"] = TIMESTAMP.exec(text) ?? [];
  if (date !== undefined) {
    const instant = new Date(`${date}T${clock}${zone.length === 3 ? `${zone}:00` : zone}`).toISOString();
    return instant.replace("T00:00:00.000Z", "");
  }

  const [match, sign, whole = "", fraction = "", exponent = "0"] = NUMBER.exec(text) ?? [];
  if (match === undefined) return text;
  const digits = (whole + fraction).replace(/^0+/, "");
  const significant = digits.replace(/0+$/, "");
  const power = Number(exponent) - fraction.length + digits.length - significant.length;
  return significant === "" ? "0" : `${sign}${significant}e${power}`;
}
