// The inputs of steps.mjs. Each has a `name` for its file, endless `values()`, and `format`, which turns one into a line.
import { events, pythonJson } from "../events.mjs";
import { logLines } from "../log-lines.mjs";
import { generator } from "../rows.mjs";

const OPTIONAL_FIELDS = 20;

export function compactEvents(size) {
  return { name: `${size}.jsonl`, values: () => events(size), format: JSON.stringify };
}

export function pythonEvents(size) {
  return { name: `${size}-python.jsonl`, values: () => events(size), format: pythonJson };
}

/** Events with the array `items`, which small events otherwise lack. */
export function eventsWithItems(size) {
  if (size === "large") return compactEvents(size);

  const withItems = (event) => ({ ...event, items: [{ sku: `A-${event.qty}` }, { sku: `B-${event.user.id}` }] });
  return { name: "small-items.jsonl", values: () => events(size).map(withItems), format: JSON.stringify };
}

/** Events as logfmt, with names such as `user_address_city`. */
export function logfmtEvents(size) {
  const pairs = (value, path) =>
    typeof value === "object"
      ? Object.entries(value).flatMap(([name, member]) => pairs(member, [...path, name]))
      : `${path.join("_")}=${/^[\w.:-]+$/.test(value) ? value : JSON.stringify(value)}`;
  return { name: `${size}-logfmt.log`, values: () => events(size), format: (event) => pairs(event, []).join(" ") };
}

/** @param {"combined" | "syslog"} format */
export function logs(format) {
  return { name: `${format}.log`, values: () => logLines(1), format: (request) => request[format]() };
}

/**
 * Rows with an id and 20 fields, each of which has a value in half of the rows.
 * @param {null | undefined} absent  What the other rows have: null, or no such field.
 */
export function optionalFields(absent) {
  const values = () => flatRows(OPTIONAL_FIELDS, (value, next) => (next() % 2 === 0 ? value : absent));
  return { name: absent === null ? "nulls.jsonl" : "sparse.jsonl", values, format: JSON.stringify };
}

export function wideRows(columns) {
  return {
    name: `wide-${columns}.jsonl`,
    values: () => flatRows(columns - 1, (value) => value),
    format: JSON.stringify,
  };
}

/** Rows with an id and `fields` more fields, which are integers and strings in turn. The first row has every value. */
function* flatRows(fields, choose) {
  const next = generator(1);
  const names = Array.from({ length: fields }, (_, index) => `field_${String(index).padStart(4, "0")}`);

  for (let id = 0; ; id++) {
    const entries = names.map((name, index) => {
      const value = index % 2 === 0 ? next() % 100_000 : `text ${next() % 1000}`;
      return [name, id === 0 ? value : choose(value, next)];
    });
    yield Object.fromEntries([["id", id], ...entries]);
  }
}
