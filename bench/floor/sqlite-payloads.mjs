// node sqlite-payloads.mjs LINES DATABASE TABLE BATCH: the least that Node and its SQLite take to store lines as payloads, with a
// commit that waits for the disk after each batch.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const [lines, path, table, batch] = process.argv.slice(2);
const require = createRequire(new URL("../../plugins/sqlite/package.json", import.meta.url));
const { DatabaseSync } = process.getBuiltinModule("node:sqlite") ?? require("@photostructure/sqlite");
const database = new DatabaseSync(path);
database.exec("PRAGMA synchronous = FULL");
const statements = [];
const bytes = readFileSync(lines);
for (let at = 0; at < bytes.length; ) {
  const payloads = [];
  for (let left = Number(batch); left > 0 && at < bytes.length; left--) {
    const end = bytes.indexOf(10, at);
    payloads.push(bytes.subarray(at, end));
    at = end + 1;
  }
  statements[payloads.length] ??= database.prepare(
    `INSERT INTO ${table} (payload) VALUES ${payloads.map(() => "(?)").join()}`,
  );
  statements[payloads.length].run(...payloads);
}
