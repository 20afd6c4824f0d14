import type { InsertPlan, PreparedInsert } from "../contract/statements.ts";
import { errors } from "../errors.ts";
import { type Column, encoderFor, parameterFor } from "./columns.ts";
import type { DriverConnection, TextRow } from "./definition.ts";
import type { Session } from "./session.ts";

type ColumnPlan = Extract<InsertPlan, { kind: "columns" }>;

export function prepareInsert(session: Session, plan: InsertPlan): PreparedInsert {
  if (plan.kind !== "columns") {
    const reason = "the driver does not support writing whole messages to the column payload";
    const hint = "set columns=auto to write each field to the column of its name";
    throw errors.DEFINITION({ target: session.target, reason }, { hint });
  }

  const columns = plan.columns as readonly Column[];
  const updated =
    plan.key.length === 0 || plan.skipsDuplicates ? [] : columns.filter(({ name }) => !plan.key.includes(name));
  const statementFor = statementBuilder(session, plan, updated);
  const tuple = `(${columns.map((column) => parameterFor(session, column)).join(", ")})`;
  const maxRows = Math.max(1, Math.floor(session.maxParameters / columns.length));

  const write = (connection: DriverConnection, rows: readonly TextRow[]): Promise<number> =>
    connection.execute(statementFor(`VALUES ${rows.map(() => tuple).join(", ")}`), rows.flat());

  return {
    encoders: columns.map(encoderFor),
    text: (_index, text) => text,
    bytes: (_index, bytes) => Buffer.from(bytes).toString("hex"),
    execute: (rows, signal) =>
      session.transaction(async (connection) => {
        let written = 0;
        for (let start = 0; start < rows.length; start += maxRows) {
          const chunk = rows.slice(start, start + maxRows) as TextRow[];
          const count = await write(connection, chunk);
          written += count;

          // Two rows spell one key differently, such as 1 and "1", and the database may have kept the older one.
          if (updated.length > 0 && count < chunk.length) for (const row of chunk) await write(connection, [row]);
        }
        return plan.skipsDuplicates ? rows.length - written : undefined;
      }, signal),
  };
}

function statementBuilder(
  { definition, quote, target }: Session,
  plan: ColumnPlan,
  updated: readonly Column[],
): (values: string) => string {
  const { table, key, skipsDuplicates } = plan;
  const columns = plan.columns.map(({ name }) => quote(name));
  if (key.length === 0 && !skipsDuplicates) return (values) => `INSERT INTO ${table} (${columns.join(", ")}) ${values}`;

  // Validation has rejected the options for an upsert, but a cursor passes on the key of its table.
  const upsert = definition.upsert?.bind(definition);
  if (!upsert) {
    const reason = "the source may repeat a row, and the driver does not support upserts";
    throw errors.DEFINITION({ target, reason }, { hint: "set columns=auto to insert every row" });
  }

  const parts = {
    table,
    columns,
    key: key.map((name) => quote(name)),
    updated: updated.map(({ name }) => quote(name)),
  };
  return (values) => upsert({ ...parts, values });
}
