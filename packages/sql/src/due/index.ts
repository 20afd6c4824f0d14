/**
 * Rows that become due: the storage of the steps that wait. It may change in any release.
 * @module
 */

export { type DueConsumer, type DueRows, withDueRows } from "./consumer.ts";
export { isDatabase, isTemporaryStore, withDefaultTable } from "./database.ts";
export { type DueLayout, type DueRow, MAX_ID_LENGTH, UNCLAIMED } from "./layout.ts";
export { DueTable } from "./table.ts";
export { CLAIM_MS, type DueReader, type DueTransaction } from "./transaction.ts";
