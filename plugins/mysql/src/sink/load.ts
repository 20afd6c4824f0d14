import type { ForeignKey, LoadJob, LoadPlan, TableChanges, TableInfo } from "@mqb/sql/unstable";
import { nameOf } from "../catalog.ts";
import { quoteName, textLiteral } from "../literal.ts";

/**
 * A load of an existing table is one transaction. DDL would commit it, so a table that is missing or needs another
 * definition is built under a staging name, and then renamed. A mirror takes no lock on the name, which a suspended
 * leader would never release. Its successor drops the leader's staging table instead.
 */
export async function startLoad(job: LoadJob): Promise<LoadPlan> {
  const { staging, options } = job;
  // Closing the connection releases the lock.
  if (!options.guard)
    await job.lock(`SELECT GET_LOCK(CONCAT(${textLiteral(job.stagingPrefix)}, HEX(CRC32(${schemaOf(job)}))), 0)`);
  const leftovers = await job.run(
    `SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${schemaOf(job)} AND TABLE_NAME LIKE ${textLiteral(`${job.stagingPrefix}%`)}`,
  );
  await job.dropLeftovers(leftovers.map(([table]) => nameOf({ ...staging, table: table! })));
  const info = await job.describe();
  if (!job.canStage || (info && !options.definition)) return inPlace(job, info);

  job.cleanups.push(() => job.run(`DROP TABLE IF EXISTS ${nameOf(staging)}, ${retiredName(job)}`));
  if (options.definition) await job.create(staging, { withKey: true });
  if (!info) return { into: staging, commit: () => installNewTable(job) };
  const changes = await job.compare(info, staging);
  await job.run(`DROP TABLE ${nameOf(staging)}`);
  return changes ? withNewDefinition(job, changes) : inPlace(job, info);
}

async function inPlace(job: LoadJob, info: TableInfo | undefined): Promise<LoadPlan> {
  const { table, options } = job;
  const [engine] = await job.run(
    `SELECT ENGINE FROM information_schema.TABLES JOIN information_schema.ENGINES USING (ENGINE) WHERE ${isTable(job, "TABLE_SCHEMA", "TABLE_NAME")} AND TRANSACTIONS <> 'YES'`,
  );
  if (engine)
    throw job.error(`its engine ${engine[0]} has no transactions`, `run ALTER TABLE ${nameOf(table)} ENGINE = InnoDB`);
  const keys = options.mode === "replace" && !options.asReplica ? await referencingKeys(job) : [];
  await job.begin();
  if (info && options.mode === "replace") {
    // The referenced rows return before the commit, so no referential action must run.
    if (keys.length > 0) await job.run("SET foreign_key_checks = 0");
    await job.run(`DELETE FROM ${info.sql}`);
    if (keys.length > 0) await job.run("SET foreign_key_checks = 1");
  }
  return { into: table, commit: () => job.commit(() => job.rejectOrphans(keys)) };
}

async function installNewTable(job: LoadJob): Promise<void> {
  const staged = await job.staged();
  if (staged) {
    await rename(job, `${staged.sql} TO ${nameOf(job.table)}`);
    if (job.options.definition) job.logCreation();
  } else {
    // No row has defined a table, but a mirror still records its copy in the commit.
    await job.begin();
    await job.commit();
  }
}

/** The staging table inherits the indexes, checks, partitions and comments. Grants and views refer to the name. */
async function withNewDefinition(job: LoadJob, changes: TableChanges): Promise<LoadPlan> {
  const { table: info, added, dropped, key } = changes;
  const staging = nameOf(job.staging);
  const lines = await definitionOf(job, info);
  await rejectObstacles(job, changes, lines);
  const exists = (name: string): boolean => !added.includes(name) && !dropped.includes(name);
  // The type and nullability of a column depend on whether it is part of the key.
  const rekeyed = key ? [...key, ...(info.primaryKey ?? [])].filter(exists) : [];
  const modify = (name: string): string => {
    const line = lines.find((text) => text.startsWith(`${quoteName(name)} `)) ?? "";
    const comment = / COMMENT '(?:[^'\\]|''|\\.)*'/.exec(line)?.[0] ?? "";
    const rest = line
      .slice(quoteName(name).length)
      .replace(comment, "")
      .replace(/'(?:[^']|'')*'/g, "''");
    if (/ (?:DEFAULT (?!NULL)|AUTO_INCREMENT|ON UPDATE|CHECK \((?!json_valid))/.test(rest))
      throw job.obstacle(`the default or check of the column ${name}`);
    const isRequired = rest.includes(" NOT NULL") && !info.primaryKey?.includes(name);
    return `MODIFY ${quoteName(name)} ${job.typeOf(name)}${isRequired ? " NOT NULL" : ""}${comment}`;
  };
  const clauses = [
    ...(key && info.primaryKey?.length ? ["DROP PRIMARY KEY"] : []),
    ...dropped.map((name) => `DROP ${quoteName(name)}`),
    ...[...new Set([...changes.retyped, ...rekeyed])].map(modify),
    ...added.map((name) => `ADD ${quoteName(name)} ${job.typeOf(name)} ${positionOf(job, name)}`),
    ...(key?.length ? [`ADD PRIMARY KEY (${job.list(key)})`] : []),
  ];
  await job.run(`CREATE TABLE ${staging} LIKE ${info.sql}`);
  await job.run(`ALTER TABLE ${staging} ${clauses.join(", ")}`).catch((cause: Error) => {
    throw job.error(
      `its columns cannot be changed: ${cause.message}`,
      "drop the indexes and constraints that use them",
      cause,
    );
  });
  const commit = async (): Promise<void> => {
    const current = await definitionOf(job, info);
    const addition = current.find((line) => !lines.includes(line));
    if (addition !== undefined) throw job.error(`${addition} was added during the copy`, "start the copy again");
    await rejectObstacles(job, changes, current);
    await rename(job, `${info.sql} TO ${retiredName(job)}, ${staging} TO ${info.sql}`);
  };
  return { into: job.staging, commit };
}

/** A renamed column keeps its position. */
function positionOf({ options }: LoadJob, name: string): string {
  const { columns } = options.definition!;
  const before = columns[columns.findIndex((column) => column.name === name) - 1];
  return before ? `AFTER ${quoteName(before.name)}` : "FIRST";
}

async function rename(job: LoadJob, tables: string): Promise<void> {
  await job.begin();
  await job.connection.rollback();
  await job.run(`RENAME TABLE ${tables}`);
  await job.begin();
  await job.commit();
}

/** Finds the objects that would stay with the old table, or that use a dropped column. */
async function rejectObstacles(job: LoadJob, { dropped }: TableChanges, lines: readonly string[]): Promise<void> {
  const usesDropped = (text: string): boolean => dropped.some((name) => text.includes(quoteName(name)));
  const isOwn = (line: string): boolean =>
    line.startsWith("PRIMARY KEY") || dropped.some((name) => line.startsWith(`${quoteName(name)} `));
  const line = lines.find((text) => /^CONSTRAINT .* FOREIGN KEY/.test(text) || (usesDropped(text) && !isOwn(text)));
  if (line !== undefined) throw job.obstacle(line);
  const [key] = await referencingKeys(job);
  if (key) throw job.obstacle(`the foreign key ${key.name} of ${key.child}`);
  const [trigger] = await job.run(
    `SELECT TRIGGER_NAME FROM information_schema.TRIGGERS WHERE ${isTable(job, "EVENT_OBJECT_SCHEMA", "EVENT_OBJECT_TABLE")}`,
  );
  if (trigger) throw job.obstacle(`the trigger ${trigger[0]}`);
  if (dropped.length === 0) return;
  const name = quoteName(job.table.table);
  const views = await job.run(
    `SELECT TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE LOCATE(CONCAT(${schemaOf(job)}, ${textLiteral(`\`.${name}`)}), VIEW_DEFINITION) > 0`,
  );
  const view = views.find(([, sql]) => dropped.some((column) => sql!.includes(`\`.${quoteName(column)}`)));
  if (view) throw job.obstacle(`the view ${view[0]}`);
}

/** The columns, indexes and constraints as SHOW CREATE TABLE lists them. */
async function definitionOf(job: LoadJob, { sql }: TableInfo): Promise<string[]> {
  const [row] = await job.run(`SHOW CREATE TABLE ${sql}`);
  return row![1]!
    .split("\n")
    .filter((line) => line.startsWith("  "))
    .map((line) => line.trim().replace(/,$/, ""));
}

async function referencingKeys(job: LoadJob): Promise<ForeignKey[]> {
  const rows = await job.run(
    `SELECT TABLE_SCHEMA, TABLE_NAME, CONSTRAINT_NAME, COLUMN_NAME, REFERENCED_COLUMN_NAME FROM information_schema.KEY_COLUMN_USAGE WHERE ${isTable(job, "REFERENCED_TABLE_SCHEMA", "REFERENCED_TABLE_NAME")}`,
  );
  const keys = new Map<string, ForeignKey>();
  for (const [schema, table, name, from, to] of rows) {
    const child = `${quoteName(schema!)}.${quoteName(table!)}`;
    const columns = [...(keys.get(child + name)?.columns ?? []), [quoteName(from!), quoteName(to!)] as const];
    keys.set(child + name, { name: name!, child, parent: nameOf(job.table), columns });
  }
  return [...keys.values()];
}

function isTable(job: LoadJob, schemaColumn: string, tableColumn: string): string {
  return `${schemaColumn} = ${schemaOf(job)} AND ${tableColumn} = ${textLiteral(job.table.table)}`;
}

function schemaOf({ table }: LoadJob): string {
  return table.schema === undefined ? "DATABASE()" : textLiteral(table.schema);
}

function retiredName({ staging }: LoadJob): string {
  return nameOf({ ...staging, table: `${staging.table}_old` });
}
