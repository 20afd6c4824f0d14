/** The SQL sources and targets of a run with steps. */
import { type Contents, quote, type Server } from "../databases/database.ts";
import { createSource } from "../databases/index.ts";
import { createSqlite } from "../databases/sqlite.ts";
import type { Source, Target } from "./endpoints.ts";
import type { Field, Plan } from "./plan.ts";
import { type Cell, type Row, TABLE } from "./rows.ts";

const ALL_TABLES = {
  postgres: "SELECT schemaname, tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')",
  mariadb: "SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema = DATABASE()",
  sqlite: "SELECT 'main', name FROM sqlite_master WHERE type = 'table'",
};

/** The workload's strings need no escaping. */
const literal = (value: Cell): string => (typeof value === "string" ? `'${value}'` : `${value}`);

function createTable(server: Server, fields: readonly Field[], key: string): string {
  const columns = fields.map(({ name, origin, isInteger }) => {
    const text = server === "mariadb" ? "varchar(100) COLLATE utf8mb4_bin" : "varchar(100)";
    const type = origin === "body" ? "text" : isInteger ? "int" : text;
    const constraint = { [key]: " PRIMARY KEY", email: " NOT NULL UNIQUE" }[origin] ?? "";
    return `${quote(server, name)} ${type}${constraint}`;
  });
  return `CREATE TABLE ${TABLE} (${columns.join(", ")})`;
}

function toRows(contents: Contents | undefined): Row[] {
  const { columns = [], rows = [] } = contents ?? {};
  return rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i]?.toString() ?? null])));
}

export async function sqlSource(
  server: "postgres" | "mariadb",
  plan: Plan,
  record: (text: string) => void,
): Promise<Source> {
  const database = await createSource(server);
  const run = async (sql: string): Promise<void> => {
    record(sql);
    await database.execute(sql);
  };
  const where = (key: Cell): string => `WHERE ${plan.key} = ${literal(key)}`;

  await run(createTable(server, plan.sourceFields, plan.key));
  if (server === "postgres") {
    // Without compression, the length alone decides whether a value is stored out of line.
    await run(`ALTER TABLE ${TABLE} ALTER body SET STORAGE EXTERNAL`);
    if (plan.hasFullIdentity) await run(`ALTER TABLE ${TABLE} REPLICA IDENTITY FULL`);
  }

  const oneTable = `tables=${TABLE}&checkpoint_store=position.json&empty_target_on_recopy=true`;
  const options = [
    plan.topology === "mirror" ? `tables=${database.schema}.*` : oneTable,
    ...(plan.hasOldValues ? ["old_values=true"] : []),
  ];
  return {
    uri: `${database.url.replace(":", "-cdc:")}?${options.join("&")}`,
    flags: [],
    schema: database.schema,
    read: async () => toRows(await database.read(database.schema, TABLE, [])),
    insert: (row) => run(`INSERT INTO ${TABLE} (${Object.keys(row)}) VALUES (${Object.values(row).map(literal)})`),
    update(key, changes) {
      const assignments = Object.entries(changes).map(([name, value]) => `${name} = ${literal(value)}`);
      return run(`UPDATE ${TABLE} SET ${assignments.join(", ")} ${where(key)}`);
    },
    delete: (key) => run(`DELETE FROM ${TABLE} ${where(key)}`),
    truncate: () => run(`TRUNCATE ${TABLE}`),
    async transaction(body) {
      await run("BEGIN");
      await body();
      await run("COMMIT");
    },
    [Symbol.asyncDispose]: () => database[Symbol.asyncDispose](),
  };
}

/** @param sourceSchema A mirror into PostgreSQL keeps it. */
export async function sqlTarget(server: keyof typeof ALL_TABLES, plan: Plan, sourceSchema: string): Promise<Target> {
  const database = await (server === "sqlite" ? createSqlite() : createSource(server));
  if (plan.isPrepared) await database.execute(createTable(server, plan.fields, plan.key));

  const key = plan.fields.find(({ origin }) => origin === plan.key)!.name;
  const isMirror = plan.topology === "mirror";
  return {
    uri: isMirror ? database.url : `${database.url}?table=${TABLE}&key=${key}`,
    read: async () => toRows(await database.read(isMirror ? sourceSchema : "public", TABLE, [])),
    async dump() {
      const stored = [];
      for (const [schema, table] of await database.execute(ALL_TABLES[server])) {
        const contents = await database.read(`${schema}`, `${table}`, []);
        for (const row of contents?.rows ?? []) {
          const cells = row.map((value) => Buffer.from(value ?? "").toString());
          stored.push({ location: `the table ${table}`, text: cells.join(" ") });
        }
      }
      return stored;
    },
    [Symbol.asyncDispose]: () => database[Symbol.asyncDispose](),
  };
}
