import { isMqbError, type MqbError } from "@mqb/core/plugin";
import { sqlErrors } from "@mqb/sql";

const BUSY = 5;
const LOCKED = 6;
/** Out of memory, a disk that is full or fails: it may go on later. */
const LATER = [7, 10, 13];
/** The file is read-only, missing or corrupt, or the statement was interrupted. No row causes these. */
const UNUSABLE = [2, 3, 4, 8, 9, 11, 14, 15, 17, 22, 23, 26];
/** SQLite reports schema mismatches with the same generic code as errors in a value, such as malformed JSON. */
const SCHEMA_MISMATCH =
  /^(?:no such |table .* has (?:no column|\d+ (?:columns|values))|ON CONFLICT clause does not match|cannot (?:modify|INSERT|UPDATE|UPSERT|start a transaction|commit|rollback)|unsafe use of|foreign key mismatch|ambiguous column|malformed database schema|database schema has changed|unknown (?:function|database))/;
const MISUSE = 21;
/** What SQLite says where the provider leaves the number out, as `@photostructure/sqlite` does of `all`. */
const BY_TEXT: readonly (readonly [RegExp, number])[] = [
  [/^database is locked/, BUSY],
  [/^database (?:table|schema) is locked/, LOCKED],
  [/^out of memory/, 7],
  [/^disk I\/O error/, 10],
  [/^database or disk is full/, 13],
  [/^attempt to write a readonly database/, 8],
  [/^database disk image is malformed/, 11],
  [/^unable to open database file/, 14],
  [/^file is not a database/, 26],
];

/** The mqb error for what SQLite throws. */
export function classify(error: unknown, target: string): MqbError {
  if (isMqbError(error)) return error;
  const reason = (error as Error).message;
  const code = primaryCode(error);
  if (isBusy(error)) return sqlErrors.BUSY({ target, reason }, { cause: error });
  if (passes(error) || UNUSABLE.includes(code ?? 0) || SCHEMA_MISMATCH.test(reason))
    return sqlErrors.ENVIRONMENT({ target, reason }, { cause: error });
  if (code === MISUSE || /database is not open|statement has been finalized/i.test(reason)) {
    return sqlErrors.LOST({ target, reason }, { cause: error });
  }
  return sqlErrors.REFUSED({ target, reason }, { cause: error });
}

/** Whether it may be over without anybody doing something about the database. Takes what `classify` has made, too. */
export function passes(error: unknown): boolean {
  const thrown = isMqbError(error) ? (error.cause ?? error) : error;
  return isBusy(thrown) || LATER.includes(primaryCode(thrown) ?? 0);
}

export function isBusy(error: unknown): boolean {
  const code = primaryCode(error);
  return code === BUSY || code === LOCKED;
}

/** Extended codes hold the plain one in their last byte. */
function primaryCode(error: unknown): number | undefined {
  const { errcode, code, message } = error as { errcode?: unknown; code?: unknown; message?: unknown };
  if (typeof errcode === "number") return errcode & 0xff;
  if (code !== "ERR_SQLITE_ERROR" || typeof message !== "string") return undefined;
  return BY_TEXT.find(([text]) => text.test(message))?.[1];
}
