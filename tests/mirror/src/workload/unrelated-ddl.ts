import { quote, type Table } from "../databases/database.ts";
import { typeOf } from "./column-types.ts";
import { SCRATCH_PREFIX, type Session, type Step } from "./session.ts";

const index: Step = async (s, table) => {
  const column = s.pick(table.columns.filter((candidate) => typeOf(candidate).isKeyType));
  if (!column) return;
  const [name, on, id] = [s.id(s.uniqueName("index_on_")), s.table(table.name), s.id(column.name)];
  const postgres = [`CREATE INDEX CONCURRENTLY IF NOT EXISTS ${name} ON ${on} USING btree (${id})`];
  const mysql = [
    `ALTER TABLE ${on} ADD INDEX ${name} (${id})`,
    `ALTER TABLE ${on} ADD KEY ${name} (${id}), ALGORITHM=INPLACE, LOCK=NONE`,
  ];
  await s.run(s.pick([`CREATE INDEX ${name} ON ${on} (${id})`, ...s.either(postgres, mysql)]));
  if (s.chance(0.7))
    await s.run(
      s.either(`DROP INDEX ${name}`, s.pick([`DROP INDEX ${name} ON ${on}`, `ALTER TABLE ${on} DROP INDEX ${name}`])),
    );
};

const comment: Step = (s, table) => {
  const [name, text] = [s.table(table.name), s.string(s.pick(["Orders", "don't drop column v; truncate t"]))];
  const postgres = [
    `COMMENT ON TABLE ${name} IS ${text}`,
    `COMMENT ON COLUMN ${name}.${s.id(table.columns[0]!.name)} IS ${text}`,
  ];
  return s.run(s.either(s.pick(postgres), `ALTER TABLE ${name} COMMENT ${s.pick(["", "= "])}${text}`));
};

const grant: Step = async (s, table) => {
  const privilege = `SELECT ON ${s.table(table.name)}`;
  await s.run(`GRANT ${privilege} TO ${s.either("PUBLIC", "CURRENT_USER")}`);
  await s.run(`REVOKE ${privilege} FROM ${s.either("PUBLIC", "CURRENT_USER")}`);
};

const view: Step = async (s, table) => {
  const name = s.uniqueName("view_");
  await s.run(`CREATE OR REPLACE VIEW ${name} AS SELECT * FROM ${s.table(table.name)}`);
  await s.run(`DROP VIEW ${name}`);
};

/**
 * PostgreSQL's catalog looks the same after VACUUM FULL as after truncating a partition, or after rewriting a column that
 * was added with a default that has since been dropped.
 */
async function isVacuumAmbiguous(s: Session, { name, partitions }: Table): Promise<boolean> {
  const columns = await s.database.execute(
    `SELECT FROM pg_attribute WHERE attrelid = ${s.string(quote("postgres", name))}::regclass AND atthasmissing AND NOT atthasdef`,
  );
  return partitions.length > 0 || columns.length > 0;
}

const maintenance: Step = async (s, table) => {
  const postgres = ["VACUUM", "VACUUM FULL", "VACUUM (FREEZE, ANALYZE)", "ANALYZE", "REINDEX TABLE"];
  const mysql = ["ANALYZE TABLE", "OPTIMIZE TABLE", "FLUSH TABLES", "CHECK TABLE"];
  const command = s.pick(s.either(postgres, mysql));
  if (command === "VACUUM FULL" && (await isVacuumAmbiguous(s, table))) s.markUnlogged([table.name]);
  await s.run(`${command} ${s.table(table.name)}`);
};

/** Migrates a table that is not selected, and whose statements mention one that is. */
const otherTable: Step = async (s, table) => {
  const name = s.uniqueName(SCRATCH_PREFIX);
  const original = s.table(table.name);
  await s.run(
    `CREATE TABLE ${name} ${s.pick([`AS SELECT * FROM ${original}`, s.either(`(LIKE ${original})`, `LIKE ${original}`), "(id int)"])}`,
  );
  await s.run(
    `ALTER TABLE ${name} ADD COLUMN ${s.id(s.uniqueName("extra_"))} varchar(40) DEFAULT ${s.string(table.name)}`,
  );
  await s.run(`TRUNCATE TABLE ${name}`);
  await s.run(`DROP TABLE ${name}`);
};

/** Steps that change neither the rows nor the columns of a selected table. */
export const UNRELATED_STEPS: readonly Step[] = [
  index,
  index,
  comment,
  grant,
  view,
  maintenance,
  maintenance,
  otherTable,
];
