import { readUnixTime, unixTimeUnit } from "../values/unix-time.ts";

/**
 * The remedy for a CSV cell that a number or time column cannot take because of a local convention, if it has one.
 * @param field The name of the cell's column in the file.
 */
export function conventionHint(field: string, cell: string, column: "number" | "time"): string | undefined {
  const add = (...options: string[]): string =>
    `add ${options.map((one) => `?csv.${one}`).join(" or ")} to the CSV source`;
  const text = cell.trim();
  if (/^(?:null|\\N|n\/?a|#N\/A|none|nil|-)$/i.test(text)) return `if it means null, ${add(`null_values=${text}`)}`;
  if (column === "number") {
    if (/^-?\d{1,3},\d{3}$/.test(text)) return add("decimal=, (1,234 is 1.234)", "thousands=, (it is 1234)");
    if (/^-?\d+,\d+$/.test(text)) return add("decimal=,");
    const group = /^-?\d{1,3}(?:([.,' \u00a0\u202f])\d{3})+([.,]\d+)?$/.exec(text);
    if (!group || /^-?\d+\.\d+$/.test(text)) return undefined;
    const thousands = /\s/.test(group[1]!) ? "space" : group[1];
    return add(`${group[2]?.startsWith(",") ? "decimal=,&csv." : ""}thousands=${thousands}`);
  }
  const unit = likelyUnit(text);
  if (unit) return `if it is a Unix time, ${add(`epoch.${field}=${unit}`)}`;
  const [, first, mark, second, year] = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)\b/.exec(text) ?? [];
  if (year === undefined) return undefined;
  const orders = [...(Number(second) > 12 ? [] : [["DD", "MM"]]), ...(Number(first) > 12 ? [] : [["MM", "DD"]])];
  return orders.length > 0
    ? add(...orders.map((order) => `date_format=${[...order, "Y".repeat(year.length)].join(mark)}`))
    : undefined;
}

/**
 * The remedy for a JSON number that a timestamp column cannot take.
 * @param field The path of the field, as the step `edit` takes it.
 * @param number Its text, from whose length the unit is suggested.
 */
export function unixTimeHint(field: string, number: string): string {
  const unit = likelyUnit(number) ?? "s";
  return `if it is a Unix time, convert it with the step '|edit?epoch.${field}=${unit}' (the units are s, ms, us and ns)`;
}

/** The unit in which the number is a time between 1973 and 2286. */
function likelyUnit(text: string): string | undefined {
  const seconds = (readUnixTime(text)?.epochMilliseconds ?? 0) / 1000;
  return seconds >= 1e8 && seconds < 1e10 ? unixTimeUnit(Number(text)) : undefined;
}
