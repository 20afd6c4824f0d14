/** @typedef {import("./read.mjs").Order} Order */

/**
 * Totals over a set of orders.
 * @typedef {object} Totals
 * @property {bigint} rows
 * @property {bigint} cents the sum of the amounts
 * @property {bigint} ids the sum of the ids above 2^53
 * @property {bigint} noCoupon orders whose coupon is null
 * @property {bigint} emptyNotes orders whose note is an empty string
 */

const BASE = 2n ** 53n;

/**
 * @param {readonly Order[]} orders
 * @returns {Totals}
 */
export function computeTotals(orders) {
  const totals = { rows: 0n, cents: 0n, ids: 0n, noCoupon: 0n, emptyNotes: 0n };
  for (const { id, cents, coupon, note } of orders) {
    totals.rows++;
    totals.cents += cents;
    totals.ids += BigInt(id) - BASE;
    if (coupon === null) totals.noCoupon++;
    if (note === "") totals.emptyNotes++;
  }
  return totals;
}

/** The same totals for the table `orders`. Each column is an integer. */
export const TOTALS_QUERY = `SELECT count(*) AS rows, coalesce(sum(CAST(round(amount * 100) AS INTEGER)), 0) AS cents,
  coalesce(sum(id - ${BASE}), 0) AS ids, count(*) FILTER (WHERE coupon IS NULL) AS noCoupon, count(*) FILTER (WHERE note = '') AS emptyNotes FROM orders`;

/**
 * Throws for the first order that is missing, changed or out of order.
 * @param {readonly Order[]} before
 * @param {readonly Order[]} after
 */
export function compareRows(before, after) {
  for (const [n, order] of before.entries()) {
    const exported = after[n];
    const fields = /** @type {(keyof Order)[]} */ (Object.keys(order));
    const changed = fields.find((field) => exported?.[field] !== order[field]);
    if (exported && changed)
      throw new Error(`order ${order.id}: ${changed} was ${order[changed]}, but was exported as ${exported[changed]}`);
    if (!exported) throw new Error(`order ${order.id} is missing from the export`);
  }
  if (after.length > before.length) throw new Error(`${after.length - before.length} extra orders were exported`);
}

/**
 * Throws if any total differs.
 * @param {Totals} before
 * @param {Totals} after
 * @param {string} where
 */
export function compareTotals(before, after, where) {
  for (const name of /** @type {(keyof Totals)[]} */ (Object.keys(before)))
    if (before[name] !== after[name]) throw new Error(`${where}: ${name} is ${after[name]}, expected ${before[name]}`);
}
