/** The layout of an outbox table, and the conversion of its rows to messages. */
import { hash } from "node:crypto";
import { idFromHex } from "@mqb/core/plugin";
import { type ConnectorContext, Message } from "@mqb/sdk";
import { JSON_NULLS } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { OutboxLayout, OutboxRow, SqlOutbox } from "../contract/outbox.ts";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { errors } from "../errors.ts";
import { parseTableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { rejectCascades } from "./cascades.ts";
import { columnMetadata } from "./column-metadata.ts";
import { findColumn, isUnique } from "./keyset.ts";
import { countUpTo } from "./selection.ts";

export interface OutboxTable {
  readonly rows: SqlOutbox;
  /** Counts the rows, up to `limit`. */
  count(limit: number): Promise<number>;
  /** Whether a migration has changed the columns, so that `rows` may omit values. */
  hasOtherColumns(): Promise<boolean>;
  toMessage(row: OutboxRow, salt: string): Message;
}

/** @throws A `config` error if the table cannot be an outbox. */
export async function openOutboxTable(
  { config, client, target, log, signal }: ConnectorContext<SqlxConfig, SqlDatabase>,
  readOnly: boolean,
): Promise<OutboxTable> {
  const name = parseTableName(config.table, "table");
  const columnNames = async (): Promise<string> => JSON.stringify((await client.traits(name))?.columns.toSorted());
  const initialNames = await columnNames();
  const table = await client.describe(name, signal);
  if (!table) throw errors.NO_TABLE({ target });

  const layout = outboxLayout(config, table, target);
  if (!readOnly) await rejectCascades(client, name, table, target);
  const weakness = orderWeakness(layout);
  if (weakness) log.warn(`${target}: ${weakness}; add an auto-increment column and set outbox_order to it`);

  const rows = await client.outbox({ ...layout, ...valueOptionsOf(config), name, readOnly });
  // Without the privilege, each reconnect would deliver the same rows again.
  if (!readOnly) await client.execute(`DELETE FROM ${table.sql} WHERE 1 = 0`, [], signal);

  return {
    rows,
    async count(limit) {
      const [row] = await client.execute(countUpTo(`FROM ${table.sql}`, limit), []);
      return Number(row?.[0]);
    },
    hasOtherColumns: async () => (await columnNames()) !== initialNames,
    toMessage: messageConverter(layout, target),
  };
}

/** @throws A `config` error if the table cannot be an outbox. */
export function outboxLayout(config: SqlxConfig, table: TableInfo, target: string): OutboxLayout {
  const field = "outbox_order";
  const invalid = (reason: string, hint: string): Error =>
    errors.STATEMENT({ field, reason: `${target} ${reason}` }, { hint });

  const column = config.outbox_order ?? "";
  const first = findColumn(table.columns, column) ?? findColumn(table.columns, column.replace(/^"(.*)"$/, "$1"));
  if (!first) throw errors.NO_COLUMN({ field, column, target, columns: table.columns.map(({ name }) => name) });

  const key = (table.primaryKey ?? []).flatMap((name) => findColumn(table.columns, name) ?? []);
  if (key.length === 0) throw invalid("has no primary key", "add one, so that exactly the delivered rows are deleted");
  if (table.nonTransactionalEngine !== undefined)
    throw invalid("keeps the rows of a transaction that is rolled back", `run ALTER TABLE ${table.sql} ENGINE=InnoDB`);
  if (table.ownRows !== undefined)
    throw invalid("has tables that inherit from it, which its primary key does not cover", "relay each of them");

  const payload = findColumn(table.columns, "payload");
  // Needless tie-breakers would keep the database from reading the column's index in order.
  const hasTies = !first.notNull || !isUnique(table, [first.name]);
  return {
    table,
    key,
    order: hasTies ? [first, ...key.filter((part) => part !== first)] : [first],
    payload,
    fields: table.columns.filter((other) => other !== payload),
  };
}

/** Explains why the rows may not be delivered in the order of their insertion. */
function orderWeakness({ order: [first, ...tieBreakers] }: OutboxLayout): string | undefined {
  const isInteger = ({ neutral }: ColumnInfo): boolean => neutral?.kind === "integer";
  if (isInteger(first)) return undefined;

  if (!tieBreakers.every(isInteger))
    return `rows with an equal ${first.name} are delivered in the order of their primary key, not of their insertion`;
  if (tieBreakers.length === 0 && ["uuid", "string", "binary"].includes(first.neutral?.kind ?? ""))
    return `rows are delivered in the order of ${first.name}, which is arbitrary if its values are random`;
  return undefined;
}

function messageConverter({ fields }: OutboxLayout, target: string): OutboxTable["toMessage"] {
  const toMetadata = columnMetadata(
    fields.map(({ name }) => name),
    target,
  );

  return ({ key: rowKey, json, payload, generation, jsonNulls }, salt) => {
    const metadata = toMetadata(json, rowKey);

    // The key alone is not enough: a table can reuse it, and a deduplicating target would drop the later row.
    const identity = JSON.stringify([salt, generation, hash("sha256", payload ?? ""), ...metadata]);
    const id = idFromHex(hash("sha256", identity).slice(0, 32));

    if (jsonNulls && !payload) metadata.set(JSON_NULLS, JSON.stringify(jsonNulls));
    return new Message(payload ?? json, metadata, id);
  };
}
