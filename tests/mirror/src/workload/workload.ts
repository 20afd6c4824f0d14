import { type SourceDatabase, StatementError, type Table } from "../databases/database.ts";
import { COLUMN_STEPS } from "./column-changes.ts";
import { DML_STEPS, write } from "./dml.ts";
import { createDocumentTable, DOCUMENT_STEPS } from "./document-table.ts";
import { KEY_STEPS } from "./key-changes.ts";
import { SCRATCH_PREFIX, Session, type SessionOptions, type Step } from "./session.ts";
import { createTable, TABLE_STEPS } from "./table-changes.ts";
import { UNRELATED_STEPS } from "./unrelated-ddl.ts";

/** Each mode includes the previous one: `dml` changes only rows, and `unrelated` adds DDL that affects no selected table. */
export const MODES = ["dml", "unrelated", "migrations"] as const;
export type Mode = (typeof MODES)[number];

const MIGRATIONS = [...COLUMN_STEPS, ...KEY_STEPS, ...TABLE_STEPS];

/** Surrounds a migration with writes. Most tools run a PostgreSQL migration in a transaction, which may be rolled back. */
const migrate: Step = async (s, table) => {
  const body = async (): Promise<void> => {
    if (s.chance(0.4)) await write(s, table.name);
    await s.pick(MIGRATIONS)(s, table);
    if (s.chance(0.6) && (await s.describe(table.name))) await write(s, table.name);
  };
  await (s.isPostgres && s.chance(0.5) ? s.transaction(body, s.chance(0.85) ? "COMMIT" : "ROLLBACK") : body());
};

/** Inserts a value that the other family of servers cannot store. */
const unstorable: Step = async (s, table) => {
  const postgres = [
    ["date", "'infinity'"],
    ["double precision", "'NaN'"],
  ];
  const mysql = [
    ["time(6)", "'25:30:00'"],
    ["varchar(40)", "'a\\0b'"],
  ];
  const [type, value] = s.pick(s.either(postgres, mysql));
  await s.alter(table, `ADD unstorable ${type}`);
  await s.run(`UPDATE ${s.table(table.name)} SET unstorable = ${value}`);
};

/**
 * Random changes to a PostgreSQL or MySQL database. The statements depend only on the random numbers and on which earlier
 * statements the server rejected. It knows nothing about the reader of the changes.
 */
export class Workload {
  private readonly session: Session;
  private hasDocuments = false;

  constructor(database: SourceDatabase, options: SessionOptions) {
    this.session = new Session(database, options);
  }

  /** Creates and fills the first tables. With `documents`, there is only one, which suits the `dml` mode. */
  async setUp({ documents = false } = {}): Promise<void> {
    const s = this.session;
    if (s.isPostgres) await s.run("CREATE TYPE mood AS ENUM ('new', 'open', 'it''s done')");
    this.hasDocuments = documents;
    if (documents) return createDocumentTable(s);
    await createTable(s, await s.newTableName(), "key");
    await createTable(s, await s.newTableName(), s.pick(["keyless", "child", "composite"]));
    await createTable(s, await s.newTableName());
  }

  /** The tables of the data set. */
  async tables(): Promise<Table[]> {
    return (await this.session.tables()).filter(({ name }) => !name.startsWith(SCRATCH_PREFIX));
  }

  /** Runs a few statements, and leaves no transaction open. */
  step(mode: Mode): Promise<void> {
    const s = this.session;
    if (this.hasDocuments && s.chance(0.45)) return this.run(s.pick(DOCUMENT_STEPS));
    if (mode === "migrations" && s.chance(0.4)) return this.run(migrate);
    return this.run(s.pick(mode !== "dml" && s.chance(0.3) ? UNRELATED_STEPS : DML_STEPS));
  }

  addUnstorableValue(): Promise<void> {
    return this.run(unstorable);
  }

  private async run(step: Step): Promise<void> {
    const s = this.session;
    try {
      const table = s.pick(await this.tables());
      await (table ? step(s, table) : createTable(s, await s.newTableName()));
    } catch (error) {
      if (!(error instanceof StatementError) || error.isSyntaxError) throw error;
      await s.reset();
    }
  }
}
