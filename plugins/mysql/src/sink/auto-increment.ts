import { sqlErrors } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";

const INSERT_HEAD = /\binto\s+((?:`(?:[^`]|``)*`|[\w$.])+)\s*(\(.*\))\s*values?\s*$/is;
const AUTO_COLUMN = /^\s*[`"]?(.+?)[`"]? (tiny|small|medium|big|)int\b(?:\(\d+\))?( unsigned)?.* AUTO_INCREMENT\b/m;
const BITS: Readonly<Record<string, bigint>> = { tiny: 8n, small: 16n, medium: 24n, "": 32n, big: 64n };

/**
 * Call after a duplicate key error. MySQL repeats the largest value of an exhausted AUTO_INCREMENT column, so that every
 * row looks like a duplicate.
 *
 * @param head The statement up to and including `VALUES`.
 * @throws `MQB_SQL_ENVIRONMENT` if the statement relies on such a column.
 */
export async function checkAutoIncrement(session: Session, head: string, target: string): Promise<void> {
  const [, table, columns] = INSERT_HEAD.exec(head) ?? [];
  if (table === undefined || session.isMariaDb) return;
  // A user with privileges on columns only cannot read the definition.
  const result = await session.query(`SHOW CREATE TABLE ${table}`).catch(() => undefined);
  const definition = String(result?.rows[0]?.[1]);
  const [, column, size, unsigned] = AUTO_COLUMN.exec(definition) ?? [];
  const next = /^\).* AUTO_INCREMENT=(\d+)/m.exec(definition)?.[1];
  if (column === undefined || next === undefined) return;
  const supplied = columns!.toLowerCase().split(/\s*[(),`]\s*/);
  const largest = 2n ** (BITS[size!]! - (unsigned ? 0n : 1n)) - 1n;
  if (supplied.includes(column.toLowerCase()) || BigInt(next) < largest) return;
  throw sqlErrors.ENVIRONMENT({ target, reason: `the AUTO_INCREMENT column ${column} has reached its largest value` });
}
