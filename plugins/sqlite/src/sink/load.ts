import { resolve } from "node:path";
import {
  type ForeignKey,
  type LoadJob,
  type LoadPlan,
  qualifiedName,
  quoteIdentifier,
  quoteString,
  type TableChanges,
  type TableInfo,
} from "@mqb/sql/unstable";
import { parseLocation } from "../client/url.ts";

/** The clauses of a table's definition that mqb never writes, and would lose by rebuilding it. */
const USER_CLAUSE = /\b(?:CHECK|REFERENCES|UNIQUE|DEFAULT|COLLATE|AS|AUTOINCREMENT|STRICT|WITHOUT)\b/i;
const QUOTED = /"(?:[^"]|"")*"|'(?:[^']|'')*'|--.*|\/\*[\s\S]*?\*\//g;

/**
 * A load is one transaction, which blocks every other writer of the file. If the source may use the file
 * meanwhile, or the table needs another definition, the rows are collected in a staging table, and only the last step is a
 * transaction.
 */
export async function startLoad(job: LoadJob): Promise<LoadPlan> {
  const { staging, options } = job;
  const leftovers = await job.run(
    `SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB '${job.stagingPrefix}*'`,
  );
  await job.dropLeftovers(leftovers.map(([name]) => quoteIdentifier(name!)));
  const keys = options.mode === "replace" && !options.asReplica ? await keysToCheck(job) : [];
  // The referenced rows return before the commit, so no referential action must run.
  if (keys.length > 0) await job.connection.actAsReplica();
  const commit = (): Promise<void> => job.commit(() => job.rejectOrphans(keys));
  const blocksSource = await wouldBlockSource(job);
  const prefersStaging = (job.mayShareDatabase || blocksSource) && job.canStage && !job.updatesRows;
  if (!options.definition && !prefersStaging) {
    // The changed pages stay in memory, because writing one takes the exclusive lock.
    if (blocksSource) await job.run("PRAGMA cache_spill = OFF");
    await job.begin();
    await deleteRows(job, await job.describe());
    return { into: job.table, commit };
  }

  job.cleanups.push(() => job.run(`DROP TABLE IF EXISTS ${qualifiedName(staging)}`));
  const info = await job.describe();
  if (options.definition) await job.create(staging, { withKey: true });
  else if (info) await createLike(job, info);
  return {
    into: staging,
    async commit() {
      await job.begin();
      const isCreated = await install(job);
      await commit();
      if (isCreated && options.definition) job.logCreation();
    },
  };
}

/** Whether the route reads this file, and a large transaction would block that, as it does without WAL. */
async function wouldBlockSource(job: LoadJob): Promise<boolean> {
  const [source, target] = [job.urls.source, job.urls.target].map((url) => {
    const location = url && /^sqlite:/i.test(url) ? parseLocation(url) : undefined;
    return typeof location === "object" ? resolve(location.path) : undefined;
  });
  return source === target && (await job.run("PRAGMA journal_mode"))[0]![0] !== "wal";
}

/** Moves the staged rows to the table, and returns whether that created it. */
async function install(job: LoadJob): Promise<boolean> {
  const [info, staged] = [await job.describe(), await job.staged()];
  if (!staged) return false;
  const changes = info && job.options.definition && (await job.compare(info, job.staging));
  if (!info) await renameStaging(job);
  else if (changes) await rebuild(job, changes);
  else {
    const columns = (await job.transferredColumns(staged)).join(", ");
    await deleteRows(job, info);
    await job.run(
      `INSERT INTO ${info.sql} (${columns}) SELECT ${columns} FROM ${staged.sql}`,
      `DROP TABLE ${staged.sql}`,
    );
  }
  return !info;
}

async function deleteRows(job: LoadJob, info: TableInfo | undefined): Promise<void> {
  if (info && job.options.mode === "replace") await job.run(`DELETE FROM ${info.sql}`);
}

/** Copies the types, defaults and unique keys. The table checks its other constraints when it receives the rows. */
async function createLike(job: LoadJob, { uniqueKeys, primaryKey = [] }: TableInfo): Promise<void> {
  const columns = await job.run(
    `SELECT name, type, "notnull", dflt_value, hidden FROM pragma_table_xinfo(${quoteString(job.table.table)})`,
  );
  const parts = columns.map(([name, type, notNull, initial, hidden]) => {
    const column = `${quoteIdentifier(name!)} ${type}`;
    if (hidden !== "0") return `${column} AS (NULL)`;
    // NULL makes the table generate a rowid.
    const required = notNull === "1" && !primaryKey.includes(name!) ? " NOT NULL" : "";
    // A bare or double-quoted word is a string only without parentheses.
    const value = /^(?:\w+|"[^"]*")$/.test(initial!) ? initial : `(${initial})`;
    return column + required + (initial === "" ? "" : ` DEFAULT ${value}`);
  });
  for (const key of uniqueKeys) if (!key.includes("")) parts.push(`UNIQUE (${job.list(key)})`);
  await job.run(`CREATE TABLE ${qualifiedName(job.staging)} (${parts.join(", ")})`);
  job.hasContent = true;
}

/** SQLite cannot alter a column, so the staging table takes the table's place and gets its indexes and triggers. */
async function rebuild(job: LoadJob, { table: info }: TableChanges): Promise<void> {
  const name = quoteString(job.table.table);
  const objects = await job.run(
    `SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL AND (tbl_name = ${name} COLLATE NOCASE OR (type = 'view' AND instr(lower(sql), lower(${name}))))`,
  );
  const clause = USER_CLAUSE.exec(objects.find(([type]) => type === "table")?.[2]?.replace(QUOTED, "") ?? "");
  if (clause) throw job.obstacle(`the ${clause[0].toUpperCase()} clause in its definition`);
  const [key] = await foreignKeys(job, `f."table" = ${name} COLLATE NOCASE`);
  if (key) throw job.obstacle(`the foreign key ${key.name} of ${key.child}`);
  await job.run(`DROP TABLE ${info.sql}`);
  await renameStaging(job);
  const columns = (await job.describe())!.columns.map((column) => quoteIdentifier(column.name));
  const writes = [
    `INSERT INTO ${info.sql} DEFAULT VALUES`,
    `UPDATE ${info.sql} SET ${columns.map((column) => `${column} = NULL`).join(", ")}`,
    `DELETE FROM ${info.sql}`,
  ];
  for (const [type, object, sql] of objects) {
    // The columns of a view or trigger are resolved only when a statement uses it.
    const statements = {
      index: [sql!],
      trigger: [sql!, ...writes.map((write) => `EXPLAIN ${write}`)],
      view: [`EXPLAIN SELECT * FROM ${quoteIdentifier(object!)}`],
    }[type!];
    await job.run(...(statements ?? [])).catch((cause: unknown) => {
      throw job.obstacle(`the ${type} ${object}`, cause);
    });
  }
}

/** Without the pragma, the rename fails for a view of the missing table. */
async function renameStaging(job: LoadJob): Promise<void> {
  const rename = `ALTER TABLE ${qualifiedName(job.staging)} RENAME TO ${quoteIdentifier(job.table.table)}`;
  await job.run("PRAGMA legacy_alter_table = ON");
  try {
    await job.run(rename);
  } finally {
    await job.run("PRAGMA legacy_alter_table = OFF");
  }
}

/** If the table is referenced, its own foreign keys are checked at the end too, because none is enforced meanwhile. */
async function keysToCheck(job: LoadJob): Promise<ForeignKey[]> {
  const name = `${quoteString(job.table.table)} COLLATE NOCASE`;
  if ((await foreignKeys(job, `f."table" = ${name}`)).length === 0) return [];
  return foreignKeys(job, `(f."table" = ${name} OR t.name = ${name})`);
}

async function foreignKeys(job: LoadJob, condition: string): Promise<ForeignKey[]> {
  const referenced = `coalesce(f."to", (SELECT name FROM pragma_table_info(f."table") WHERE pk = f.seq + 1), '')`;
  const rows = await job.run(
    `SELECT t.name, f."table", json_group_array(json_array(f."from", ${referenced})) FROM sqlite_schema t, pragma_foreign_key_list(t.name) f WHERE t.type = 'table' AND ${condition} GROUP BY t.name, f.id`,
  );
  return rows.map(([child, parent, json]) => {
    const pairs = JSON.parse(json!) as [string, string][];
    return {
      name: `(${pairs.map(([from]) => from).join(", ")})`,
      child: quoteIdentifier(child!),
      parent: quoteIdentifier(parent!),
      columns: pairs.map(([from, to]) => [quoteIdentifier(from), quoteIdentifier(to)] as const),
    };
  });
}
