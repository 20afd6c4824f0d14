import { codeOf, errors as commonErrors, describeError } from "@mqb/sdk";
import type { Fences, PageSource, PreparedPages } from "../contract/pages.ts";
import type { PreparedScan, RowPage, ScanSource } from "../contract/scan.ts";
import { errors } from "../errors.ts";
import { cursorColumns, orderColumns, positionOf, positionValues } from "../source/keyset.ts";
import { scanClause } from "../source/order.ts";
import { andWhere, countUpTo } from "../source/selection.ts";
import { type Column, normalize, parameterFor, type Table, toColumn, toJson } from "./columns.ts";
import type { TextRow } from "./definition.ts";
import { isTransient, type Session } from "./session.ts";

const CURSOR_KINDS = new Set(["integer", "decimal", "string", "uuid", "date", "timestamp"]);

const NO_FENCES: Fences = {
  limitation: "the driver cannot detect open transactions",
  create: async () => async () => undefined,
};

export async function prepareScan(session: Session, source: ScanSource): Promise<PreparedScan> {
  const table = typeof source.from === "string" ? await describeQuery(session, source.from) : (source.from as Table);
  const select = `SELECT ${selectList(session, table.columns)} FROM ${scanClause(table, source, session.quote)}`;
  return {
    table,
    async run(onPage, signal) {
      // The scan waits for the target, and must not block a checkpoint meanwhile.
      const reader = session.fork();
      try {
        await reader.use(async (connection) => {
          for await (const rows of connection.query(select, [])) {
            signal.throwIfAborted();
            if (rows.length > 0) await onPage(toPage(rows, table.columns));
          }
        }, signal);
      } finally {
        await reader.close();
      }
    },
  };
}

async function describeQuery(session: Session, query: string): Promise<Table> {
  try {
    const columns = await session.use((connection) => connection.describeQuery(query));
    // The query may end with a comment.
    return { sql: `(${query}\n)`, columns: columns.map(toColumn), uniqueKeys: [], checks: [], isReferenced: false };
  } catch (cause) {
    if (isTransient(cause) && codeOf(cause) !== commonErrors.NOT_FOUND.code) throw cause;
    const original = (cause as Error).cause ?? cause;
    throw errors.STATEMENT({ field: "query", reason: describeError(original) }, { cause: original });
  }
}

export function preparePages(session: Session, source: PageSource, table: Table): PreparedPages {
  const { target } = session;
  const cursor = cursorColumns(source.cursor, table, target);
  const order = orderColumns(source, table, target);
  const unordered = order.find(({ neutral }) => !CURSOR_KINDS.has(neutral.kind));
  if (unordered) throw errors.CURSOR_TYPE({ column: unordered.name, target, type: unordered.type });

  const list = (columns: readonly Column[], suffix = "") =>
    columns.map((column) => referenceTo(session, column) + suffix);
  const from = `FROM ${table.sql} AS mqb_row WHERE ${list(cursor, " IS NOT NULL").join(" AND ")}${andWhere(source.where)}`;
  const compare = (columns: readonly Column[], operator: string, position: string | undefined) => {
    if (position === undefined) return { sql: "", values: [] };
    const parameters = columns.map((column) => parameterFor(session, column));
    return {
      sql: ` AND (${list(columns).join()}) ${operator} (${parameters.join()})`,
      values: positionValues(position, columns.length),
    };
  };

  return {
    kind: cursor.length === 1 && cursor[0]?.neutral.kind === "integer" ? "int" : "str",
    columns: cursor.map(({ name }) => name),
    async read(after, limit, signal, upTo, start) {
      const conditions = [
        compare(order, ">", after),
        compare(cursor, start?.inclusive ? ">=" : ">", start?.position),
        compare(cursor, "<=", upTo),
      ];
      const range = conditions.map(({ sql }) => sql).join("");
      const bounds = conditions.flatMap(({ values }) => values);
      const select = `SELECT ${selectList(session, table.columns)} ${from}${range} ORDER BY ${list(order).join()} LIMIT ${limit}`;
      return toPage(await session.rows(select, bounds, signal), table.columns);
    },
    async count(after, limit, signal) {
      const { sql, values } = compare(cursor, ">", after);
      const [row] = await session.rows(countUpTo(from + sql, limit), values, signal);
      return Number(row?.[0]);
    },
    async last(signal) {
      const select = `SELECT ${selectList(session, cursor)} ${from} ORDER BY ${list(cursor, " DESC").join()} LIMIT 1`;
      const [row] = await session.rows(select, [], signal);
      return row && positionOf(cursor.map(({ neutral }, index) => normalize(String(row[index]), neutral)));
    },
    // A database file has one writer at a time, so its rows appear in the order of their ids.
    ...(session.definition.defaultPort !== undefined && { prepareFences: async () => NO_FENCES }),
  };
}

function referenceTo({ quote }: Session, { name }: Column): string {
  return `mqb_row.${quote(name)}`;
}

function selectList(session: Session, columns: readonly Column[]): string {
  const expressions = columns.map((column) => {
    const value = referenceTo(session, column);
    return session.definition.toText?.(value, column) ?? `CAST(${value} AS VARCHAR)`;
  });
  return expressions.join(", ");
}

function toPage(rows: readonly TextRow[], columns: readonly Column[]): RowPage {
  const keys = columns.map(({ name }) => JSON.stringify(name));
  const starts = new Uint32Array(rows.length);
  const ends = new Uint32Array(rows.length);
  let text = "";
  let offset = 0;

  for (const [index, row] of rows.entries()) {
    const members = columns.map(({ neutral }, column) => `${keys[column]}:${toJson(row[column] ?? null, neutral)}`);
    const object = `{${members.join()}}`;
    text += object;
    starts[index] = offset;
    offset += Buffer.byteLength(object);
    ends[index] = offset;
  }
  return { bytes: Buffer.from(text), starts, ends };
}
