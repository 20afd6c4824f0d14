import { distinctReadings, readLocalValue } from "../values/local-values.ts";
import { readUnixTime, unixTimeUnit } from "../values/unix-time.ts";

/**
 * The remedy for a CSV cell that a number or time column cannot take because of a local convention, if it has one.
 * @param field The name of the cell's column in the file.
 */
export function conventionHint(field: string, cell: string, column: "number" | "time"): string | undefined {
  const text = cell.trim();
  if (isNullMarker(text)) return `if it means null, ${addOptions([`csv.null_values=${text}`])}`;

  const unit = column === "time" && likelyUnit(text);
  if (unit) return `if it is a Unix time, ${addOptions([`csv.epoch.${field}=${unit}`])}`;

  const local = readLocalValue(text);
  if (local?.kind !== column) return undefined;
  const readings = distinctReadings(local);
  // Databases read a date that starts with its year.
  const isPlain = column === "time" ? /^\d{4}/.test(text) : readings.some(({ value }) => value === text);
  return isPlain ? undefined : addOptions(readings.map(({ options }) => options));
}

/** Whether exports use this text for a missing value. */
export function isNullMarker(text: string): boolean {
  return /^(?:null|\\N|n\/?a|#N\/A|none|nil|-)$/i.test(text);
}

/** The remedy that offers these alternatives. */
export function addOptions(alternatives: readonly string[]): string {
  return `add ${alternatives.map((options) => `?${options}`).join(" or ")} to the CSV source`;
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
