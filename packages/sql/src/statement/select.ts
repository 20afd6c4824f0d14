import type { SqlxConfig } from "../config.ts";
import type { SqlDriver } from "../contract.ts";
import { errors } from "../errors.ts";
import { stretches } from "./lexer.ts";

const field = "select_query";

/** Throws a `config` error for a `select_query` that cannot work, as far as it can be told without the database. */
export function checkSelect(
  { select_query: sql, cursor_column: cursor }: SqlxConfig,
  driver: SqlDriver | undefined,
): void {
  if (sql == null) return;
  if (driver && driver.dialect !== "postgres")
    throw errors.NOT_HERE({ field, reason: `it is for PostgreSQL only, and this is ${driver.dialect}` });
  if (cursor != null) {
    const reason = "it fetches rows of a queue; for a cursor create a view and name it as table";
    throw errors.TOGETHER({ first: field, second: "cursor_column", reason });
  }
  const code = Array.from(stretches(sql), ({ kind, start, end }) =>
    kind === "code" ? sql.slice(start, end) : " ",
  ).join("");
  const parameters = new Set(code.match(/(?<![\w$])\$\d+/g));
  if (parameters.size !== 1 || !parameters.has("$1"))
    throw errors.NEEDS({ field, needs: "$1 for the batch size, as in LIMIT $1, and no other parameter" });
  if (/;\s*\S/.test(code)) throw errors.STATEMENT({ field, reason: "it is more than one statement" });
}
