// Reads the demo's input and output independently of mqb.
import { readFileSync } from "node:fs";

/**
 * @typedef {object} Order
 * @property {string} id its digits
 * @property {string} ordered_at
 * @property {string} customer
 * @property {bigint} cents
 * @property {boolean} paid
 * @property {string | null} coupon
 * @property {string} note
 */

/**
 * Yields the fields of each CSV record after the header.
 * @param {string} path
 * @returns {Generator<string[]>}
 */
export function* csvRecords(path) {
  const text = readFileSync(path, "utf8");
  const field = /(?:"((?:[^"]|"")*)"|([^",\n]*))([,\n])/gy;
  field.lastIndex = text.indexOf("\n") + 1;
  let record = [];
  while (field.lastIndex < text.length) {
    const at = field.lastIndex;
    const found = field.exec(text);
    if (!found) throw new Error(`${path}: invalid CSV at character ${at}`);
    record.push(found[1]?.replaceAll('""', '"') ?? found[2] ?? "");
    if (found[3] === ",") continue;
    yield record;
    record = [];
  }
}

/**
 * Computes the expected outcome of each record, independently of the pipeline.
 * @param {Iterable<string[]>} records
 */
export function classifyRecords(records) {
  /** @type {Order[]} */
  const accepted = [];
  let rows = 0;
  let filtered = 0;
  let rejected = 0;
  for (const [id = "", ordered_at = "", customer = "", amount = "", paid = "", coupon = "", note = ""] of records) {
    rows++;
    if (customer === "test account") filtered++;
    else if (!/^\d+\.\d\d$/.test(amount) || !/^(true|false)$/.test(paid)) rejected++;
    else {
      const typed = { cents: BigInt(amount.replace(".", "")), paid: paid === "true", coupon: coupon || null };
      accepted.push({ id, ordered_at, customer, ...typed, note });
    }
  }
  return { rows, filtered, rejected, accepted };
}

/**
 * Parses the rows exported from the table.
 * @param {string} path
 * @returns {Order[]}
 */
export function jsonLines(path) {
  return linesOf(path).map((line) => {
    const { ordered_at, customer, paid, coupon, note } = JSON.parse(line);
    const { id = "", amount = "" } = /"id":(?<id>\d+),.*"amount":(?<amount>[\d.]+)[,}]/.exec(line)?.groups ?? {};
    return { id, ordered_at, customer, cents: centsOf(amount), paid: Boolean(paid), coupon, note };
  });
}

/**
 * Counts dead letters by reason.
 * @param {string} path
 * @returns {Map<string, number>}
 */
export function countReasons(path) {
  const counts = new Map();
  for (const line of linesOf(path)) {
    const reason = JSON.parse(line).metadata["mq_bridge.dlq.error"];
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return counts;
}

/** @param {string} path */
function linesOf(path) {
  const lines = readFileSync(path, "utf8").split("\n");
  if (lines.pop() !== "") throw new Error(`${path} ends in the middle of a line`);
  return lines;
}

/**
 * Converts without floating-point arithmetic.
 * @param {string} amount with no more than two decimals
 */
function centsOf(amount) {
  const [typed = "", decimals = ""] = amount.split(".");
  return decimals.length <= 2 ? BigInt(typed + decimals.padEnd(2, "0")) : -1n;
}
