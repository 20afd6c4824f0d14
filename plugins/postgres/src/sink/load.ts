import {
  type ForeignKey,
  type LoadJob,
  type LoadPlan,
  qualifiedName,
  quoteIdentifier,
  quoteString,
  type TableChanges,
  type TableInfo,
  type TableName,
} from "@mqb/sql/unstable";

interface ReferencingKey extends ForeignKey {
  /** It has an ON DELETE or ON UPDATE action that changes the referencing rows. */
  readonly cascades: boolean;
}

/**
 * A load is one transaction, so a killed one leaves nothing behind. Old rows are deleted rather than truncated, because
 * TRUNCATE blocks readers and empties the table for older snapshots. The rows go to a temporary table first only if the
 * table must be altered, which blocks readers until the commit, or if a DELETE would affect rows that reference it.
 */
export async function startLoad(job: LoadJob): Promise<LoadPlan> {
  const { table, options } = job;
  if (options.definition) await job.createSchema();
  await job.begin();
  const schema = table.schema === undefined ? "current_schema()" : quoteString(table.schema);
  await job.lock(
    `SELECT pg_try_advisory_xact_lock(hashtext('mqb loads a table'), hashtext(lower(${schema} || '.' || ${quoteString(table.table)})))`,
  );
  const info = await job.describe();
  return info ? await intoExistingTable(job, info) : await intoNewTable(job);
}

async function intoExistingTable(job: LoadJob, info: TableInfo): Promise<LoadPlan> {
  const { table, options } = job;
  const staging = { ...job.staging, schema: "pg_temp" };
  if (options.mode === "replace" && (await job.run(`SELECT 1 WHERE row_security_active(${oidOf(info)})`)).length > 0)
    throw job.error("row-level security may keep the user from deleting its rows", "connect as a user with BYPASSRLS");
  if (options.definition) {
    await job.create(staging, { withKey: false });
    const changes = await job.compare(info, staging);
    if (changes) return withNewDefinition(job, changes, staging);
    await job.run(`DROP TABLE ${qualifiedName(staging)}`);
  }
  if (options.mode === "replace") {
    const keys = options.asReplica ? [] : await referencingKeys(job, info);
    if (keys.length > 0) return mergingRows(job, info, staging, keys);
    await job.run(`DELETE FROM ${await ownRows(job, info)}`);
  }
  return { into: table, canCopy: info.copiesAsInserts === true, commit: () => job.commit() };
}

/** Building the primary key after the rows is faster than maintaining it. */
async function intoNewTable(job: LoadJob): Promise<LoadPlan> {
  const { table, options } = job;
  const key = options.definition?.primaryKey ?? [];
  if (options.definition) await job.create(table, { withKey: false });
  return {
    into: table,
    canCopy: true,
    async commit() {
      if (key.length > 0) await job.run(`ALTER TABLE ${qualifiedName(table)} ADD PRIMARY KEY (${job.list(key)})`);
      await job.commit();
      if (options.definition) job.logCreation();
    },
  };
}

/** Alters the emptied table in place, which preserves everything that refers to it. */
async function withNewDefinition(job: LoadJob, changes: TableChanges, staging: TableName): Promise<LoadPlan> {
  const { table: info, dropped, retyped, key } = changes;
  await rejectObstacles(job, changes);
  const commit = async (): Promise<void> => {
    await job.run(`LOCK TABLE ${info.sql}`);
    await rejectObstacles(job, changes);
    const keys = job.options.asReplica ? [] : await referencingKeys(job, info);
    if (keys[0]) throw job.obstacle(`the foreign key ${keys[0].name} of ${keys[0].child}`);
    const [oldKey] = key
      ? await job.run(`SELECT conname FROM pg_constraint WHERE conrelid = ${oidOf(info)} AND contype = 'p'`)
      : [];
    const released = (key && info.primaryKey?.filter((name) => !key.includes(name) && !dropped.includes(name))) || [];
    const clauses = [
      ...(oldKey ?? []).map((name) => `DROP CONSTRAINT ${quoteIdentifier(name)}`),
      ...released.map((name) => `ALTER ${quoteIdentifier(name)} DROP NOT NULL`),
      ...columnClauses(job, changes),
      ...retyped.map((name) => `ALTER ${quoteIdentifier(name)} TYPE ${job.typeOf(name)} USING NULL`),
    ];
    await job.run(`DELETE FROM ${await ownRows(job, info)}`);
    for (const clause of clauses) {
      await job.run(`ALTER TABLE ${info.sql} ${clause}`).catch(async (cause: Error) => {
        throw job.error(
          `${clause} failed: ${cause.message}`,
          "drop the indexes, constraints and defaults that use the column",
          cause,
        );
      });
    }
    await job.run(await insertFrom(job, info, staging), `DROP TABLE ${qualifiedName(staging)}`);
    if (key?.length) await job.run(`ALTER TABLE ${info.sql} ADD PRIMARY KEY (${job.list(key)})`);
    await job.commit();
  };
  return { into: staging, canCopy: true, commit };
}

/** A new column takes the place of a dropped one at its position, so that a renamed column does not move to the end. */
function columnClauses(job: LoadJob, { table, added, dropped }: TableChanges): string[] {
  const remaining = new Set(dropped);
  const clauses = added.flatMap((name) => {
    const column = quoteIdentifier(name);
    const old = table.columns[job.options.definition!.columns.findIndex((other) => other.name === name)]?.name;
    if (old === undefined || !remaining.delete(old)) return [`ADD ${column} ${job.typeOf(name)}`];
    return [
      `RENAME ${quoteIdentifier(old)} TO ${column}`,
      `ALTER ${column} DROP DEFAULT, ALTER ${column} DROP NOT NULL`,
      `ALTER ${column} TYPE ${job.typeOf(name)} USING NULL`,
    ];
  });
  return [...clauses, ...Array.from(remaining, (name) => `DROP ${quoteIdentifier(name)}`)];
}

/** Finds the objects that ALTER TABLE would fail for, drop silently, or pass on to a column with other data. */
async function rejectObstacles(job: LoadJob, changes: TableChanges): Promise<void> {
  const { table, added, dropped, retyped, key } = changes;
  const oid = oidOf(table);
  const among = (names: readonly string[]): string =>
    `a.attname = ANY (ARRAY[${names.map(quoteString).join(", ")}]::name[])`;
  const [obstacle] = await job.run(`
    SELECT pg_describe_object(d.classid, d.objid, 0)
    FROM pg_depend d JOIN pg_attribute a ON a.attrelid = d.refobjid AND a.attnum = d.refobjsubid
    WHERE d.refclassid = 'pg_class'::regclass AND d.refobjid = ${oid}
      AND (${among(dropped)} OR (${among(retyped)} AND d.classid = ANY ('{pg_rewrite,pg_trigger,pg_policy}'::regclass[])))
      AND NOT (d.classid = 'pg_constraint'::regclass AND d.objid IN (SELECT oid FROM pg_constraint WHERE conrelid = ${oid} AND contype IN ('p', 'n')))
      AND NOT (d.classid = 'pg_attrdef'::regclass AND d.objid IN (SELECT oid FROM pg_attrdef WHERE adrelid = ${oid} AND adnum = a.attnum))
    UNION ALL
    SELECT pg_describe_object('pg_constraint'::regclass, f.oid, 0) FROM pg_constraint f JOIN pg_constraint p ON p.conindid = f.conindid
    WHERE ${key !== undefined} AND f.contype = 'f' AND p.contype = 'p' AND p.conrelid = ${oid}
    UNION ALL
    SELECT 'the grant on the column ' || a.attname FROM pg_attribute a
    WHERE ${added.length > 0} AND a.attrelid = ${oid} AND ${among(dropped)} AND cardinality(a.attacl) > 0
    UNION ALL
    SELECT 'the inheriting table ' || c.oid::regclass FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
    WHERE inhparent = ${oid} AND NOT c.relispartition
    LIMIT 1`);
  if (obstacle) throw job.obstacle(obstacle[0]!.replace(/^rule _RETURN on /, ""));
}

/** Updates the rows that remain, so that no referential action runs for the rows that reference them. */
async function mergingRows(
  job: LoadJob,
  info: TableInfo,
  staging: TableName,
  keys: readonly ReferencingKey[],
): Promise<LoadPlan> {
  if (!job.canStage)
    throw job.error(
      `${keys[0]!.child} references it, and insert_query cannot preserve the referenced rows`,
      "use columns: auto, or load a staging table and update this one from it",
    );
  const name = qualifiedName(staging);
  await job.run(`CREATE TABLE ${name} (LIKE ${info.sql} INCLUDING ALL EXCLUDING IDENTITY)`);
  const identities = await job.run(
    `SELECT attname, pg_get_serial_sequence(${quoteString(info.sql)}, attname) FROM pg_attribute WHERE attrelid = ${oidOf(info)} AND attidentity <> '' AND NOT attisdropped`,
  );
  for (const [column, sequence] of identities)
    await job.run(
      `ALTER TABLE ${name} ALTER ${quoteIdentifier(column!)} SET DEFAULT nextval(${quoteString(sequence!)})`,
    );
  const commit = async (): Promise<void> => {
    const own = await ownRows(job, info);
    // The row locks keep other transactions from adding references after the check.
    await job.run(`SELECT count(*) FROM (SELECT FROM ${own} FOR UPDATE) locked`, `ANALYZE ${name}`);
    const staged = keys.map((key) => ({ ...key, parent: name, child: key.child === key.parent ? name : key.child }));
    await job.rejectOrphans(staged);
    await rejectMovedValues(job, own, staged);
    const matches = sameValues(keys[0]!);
    const fixed = info.columns.filter(({ identity }) => identity).map((column) => quoteIdentifier(column.name));
    const columns = (await job.transferredColumns((await job.describe(staging))!)).filter(
      (column) => !fixed.includes(column),
    );
    const update = `UPDATE ${own} t SET ${columns.map((column) => `${column} = s.${column}`).join(", ")} FROM ${name} s WHERE ${matches}`;
    const remove = `DELETE FROM ${own} t WHERE NOT EXISTS (SELECT FROM ${name} s WHERE ${matches})`;
    const insert = `${await insertFrom(job, info, staging)} s WHERE NOT EXISTS (SELECT FROM ${own} t WHERE ${matches})`;
    // Foreign keys are checked after the whole statement. Each part waits for the one before, to free unique values.
    const after = (part: string): string => `AND (SELECT count(*) FROM ${part}) >= 0`;
    const updated = columns.length > 0 ? `${update} ${after("removed")} RETURNING 1` : "TABLE removed";
    await job.run(
      `WITH removed AS (${remove} RETURNING 1), updated AS (${updated}) ${insert} ${after("removed")} ${after("updated")}`,
      `DROP TABLE ${name}`,
    );
    await job.commit();
  };
  return { into: staging, canCopy: true, commit };
}

/** Rows are merged by the first key. The action of another key would run if its value moved to another row. */
async function rejectMovedValues(
  job: LoadJob,
  own: string,
  [first, ...others]: readonly ReferencingKey[],
): Promise<void> {
  for (const key of others.filter(({ cascades }) => cascades)) {
    const references = key.columns.map(([from, to]) => `c.${from} = t.${to}`).join(" AND ");
    const stays = `SELECT FROM ${key.parent} s WHERE ${sameValues(first!)} AND ${sameValues(key)}`;
    const moved = await job.run(
      `SELECT 1 FROM ${key.child} c JOIN ${own} t ON ${references} WHERE NOT EXISTS (${stays}) LIMIT 1`,
    );
    if (moved.length === 0) continue;
    const identity = first!.columns.map(([, column]) => column).join(", ");
    throw job.error(
      `the foreign key ${key.name} would change rows of ${key.child}, because a value that they reference has another ${identity} in the input`,
      `include each row's present ${identity} in the input, or remove the ON DELETE and ON UPDATE actions of that key`,
    );
  }
}

/** Compares the referenced columns of the table `t` and the staging table `s`. */
function sameValues({ columns }: ForeignKey): string {
  return columns.map(([, column]) => `t.${column} = s.${column}`).join(" AND ");
}

/** The foreign keys that reference the table, those on its primary key first. */
async function referencingKeys(job: LoadJob, info: TableInfo): Promise<ReferencingKey[]> {
  const columnName = (table: string, number: string): string =>
    `(SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = ${table} AND attnum = ${number})`;
  const rows = await job.run(`
    SELECT conname, conrelid::regclass, confrelid::regclass,
      (SELECT json_agg(ARRAY[${columnName("conrelid", "k.child")}, ${columnName("confrelid", "k.parent")}]) FROM unnest(conkey, confkey) k(child, parent)),
      (confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd'))::int
    FROM pg_constraint JOIN pg_index ON indexrelid = conindid
    WHERE contype = 'f' AND (confrelid = ${oidOf(info)} OR (conparentid = 0 AND confrelid IN (SELECT relid FROM pg_partition_tree(${oidOf(info)}))))
    ORDER BY indisprimary DESC, conname`);
  return rows.map(([name, child, parent, columns, cascades]) => ({
    name: name!,
    child: child!,
    parent: parent!,
    columns: JSON.parse(columns!) as ForeignKey["columns"],
    cascades: cascades === "1",
  }));
}

async function insertFrom(job: LoadJob, info: TableInfo, staging: TableName): Promise<string> {
  const columns = (await job.transferredColumns((await job.describe(staging))!)).join(", ");
  return `INSERT INTO ${info.sql} (${columns}) OVERRIDING SYSTEM VALUE SELECT ${columns} FROM ${qualifiedName(staging)}`;
}

/** The table with its partitions, but without the tables that inherit from it. */
async function ownRows(job: LoadJob, info: TableInfo): Promise<string> {
  const isPartitioned =
    (await job.run(`SELECT 1 FROM pg_class WHERE oid = ${oidOf(info)} AND relkind = 'p'`)).length > 0;
  return isPartitioned ? info.sql : `ONLY ${info.sql}`;
}

function oidOf({ sql }: TableInfo): string {
  return `${quoteString(sql)}::regclass`;
}
