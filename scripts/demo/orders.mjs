// Generates a deterministic export of orders, with quotes, commas and line breaks in the notes, ids above 2^53, and
// some invalid rows.
import { closeSync, openSync, writeSync } from "node:fs";
import { rows } from "../../bench/rows.mjs";

/** Doubles cannot represent every integer above this. */
const FIRST_ID = 2n ** 53n;
/** Invalid rows occur only before this row. */
const INVALID_ROWS_END = 2000;
const CHUNK_SIZE = 1 << 18;

/**
 * Writes a CSV file of `count` orders.
 * @param {string} path
 * @param {number} count
 */
export function writeOrders(path, count) {
  const file = openSync(path, "w");
  const source = rows(1);
  let text = "id,ordered_at,customer,amount,paid,coupon,note\n";
  for (let n = 1; n <= count; n++) {
    text += order(n, source.next().value);
    if (text.length < CHUNK_SIZE && n < count) continue;
    writeSync(file, text);
    text = "";
  }
  closeSync(file);
}

/**
 * @param {number} n
 * @param {string[]} row
 */
function order(n, [, amount = "", time = "", customer = "", note = ""]) {
  const fields = [
    String(FIRST_ID + BigInt(n)),
    time,
    n % 50 === 0 ? "test account" : customer,
    amountField(n, amount),
    n < INVALID_ROWS_END && n % 100 === 7 ? "yes" : String(n % 3 > 0),
    n % 5 === 0 ? "SPRING" : "",
    note,
  ];
  return `${fields.map(quoted).join(",")}\n`;
}

/**
 * @param {number} n
 * @param {string} amount
 */
function amountField(n, amount) {
  if (n < INVALID_ROWS_END && n % 100 === 3) return "a lot";
  if (n < INVALID_ROWS_END && n % 200 === 5) return "";
  // Sixteen digits, the precision limit of a double.
  return n % 500 === 1 ? `123456789${amount.padStart(8, "0").slice(-8)}` : amount;
}

/** @param {string} field */
function quoted(field) {
  return /[",\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field;
}
