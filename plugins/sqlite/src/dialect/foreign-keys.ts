import {
  catalogName,
  type ListedForeignKey,
  quoteString,
  type SqlDatabase,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";

const KEYS = `
SELECT t.name, k.id, k."table", group_concat(k."from", ', ') FROM sqlite_master t, pragma_foreign_key_list(t.name) k
WHERE t.type = 'table' GROUP BY t.name, k.id`;

const REFERENCES = `
SELECT m.name, k.on_delete FROM sqlite_master m, pragma_foreign_key_list(m.name) k
WHERE m.type = 'table' AND k."table" = ? COLLATE NOCASE`;

export async function listForeignKeys(target: SqlDatabase): Promise<ListedForeignKey[]> {
  return (await textRows(target, KEYS)).map(([table, id, parent, columns]) => ({
    name: id!,
    child: catalogName(table!),
    parent: catalogName(parent!),
    columns: columns!,
    violations: `SELECT count(*), 'rowid ' || min(rowid) FROM pragma_foreign_key_check(${quoteString(table!)}) WHERE fkid = ${id}`,
  }));
}

export function listReferences(database: SqlDatabase, name: TableName): Promise<string[][]> {
  return textRows(database, REFERENCES, name.table);
}
