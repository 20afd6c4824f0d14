/** PostgreSQL, unlike MySQL and SQLite, does not advance a sequence when a row supplies its own value. */
import type { OpenContext } from "@mqb/sdk";
import { bestEffort, creationLog } from "@mqb/sdk/unstable";
import { quoteIdentifier, quoteString, type SqlDatabase, type SqlxConfig, type TableName } from "@mqb/sql/unstable";

const TIMEOUT_MS = 4000;

/** The readable, ascending sequences of the columns that have a unique index, which also makes `max` cheap. */
const SEQUENCES = `
SELECT DISTINCT attname, seqrelid::regclass::text FROM pg_index
JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]
JOIN pg_sequence ON seqrelid = pg_get_serial_sequence(indrelid::regclass::text, attname)::regclass
WHERE indrelid = to_regclass(?) AND indisunique AND indnkeyatts = 1 AND indpred IS NULL
  AND seqincrement > 0 AND has_sequence_privilege(seqrelid, 'SELECT')`;

/**
 * Finds each sequence that would generate a key that the table already has. With `advance_sequences`, moves it forward. Otherwise,
 * or if that fails, warns at the end of a copy. Never rejects.
 */
export async function reconcileSequences(
  database: SqlDatabase,
  table: TableName,
  { advance_sequences: advances }: SqlxConfig,
  { clock, drain, log }: OpenContext,
): Promise<void> {
  if (!advances && !drain?.endsAtBacklog) return;
  const target = `${database.target} ${table.written}`;
  const query = (sql: string, ...values: string[]) =>
    database.transaction(async (execute) => {
      await execute(`SET LOCAL statement_timeout = ${TIMEOUT_MS}`, []);
      return execute(sql, values);
    });
  const isChecked = await bestEffort(clock, TIMEOUT_MS, async () => {
    const info = await database.describe(table);
    if (!info?.uniqueKeys.length) return;
    for (const [column, sequence] of await query(SEQUENCES, info.sql)) {
      const max = `(SELECT max(${quoteIdentifier(String(column))}) FROM ${info.sql})`;
      const setval = `SELECT setval(${quoteString(String(sequence))}, ${max})`;
      // Part of the statement that sets the value, because other writers may have advanced the sequence since the check.
      const ifBehind = `FROM ${sequence} WHERE ${max} - is_called::int >= last_value`;
      if ((await query(`SELECT 1 ${ifBehind}`)).length === 0) continue;
      const advanced = advances ? await query(`${setval}::text ${ifBehind}`).catch(() => undefined) : undefined;
      if (!advanced)
        log.warn(
          `${target}: the sequence of column ${column} is behind the stored values, so an insert without ${column} can fail; run ${setval}`,
        );
      else if (advanced[0])
        creationLog(log).info(`advanced the sequence of column ${column} of ${target} to ${advanced[0][0]}`);
    }
  });
  if (advances && !isChecked)
    log.warn(
      `${target}: cannot check its sequences; if the rows had their own keys, advance the sequences with setval`,
    );
}
