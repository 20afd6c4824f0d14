// Creates the table with node:sqlite, or with an equivalent package on older versions of Node.js.
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const require = createRequire(new URL("../../plugins/sqlite/package.json", import.meta.url));

/** @param {string} path */
export function openDatabase(path) {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  const hasBuiltIn = major > 22 || (major === 22 && minor >= 16);
  const { DatabaseSync } = require(hasBuiltIn ? "node:sqlite" : "@photostructure/sqlite");
  return new DatabaseSync(path);
}

/** @param {string} path */
export function createTable(path) {
  const database = openDatabase(path);
  // In WAL mode, readers do not block writers and commits need fewer fsyncs.
  database.exec("PRAGMA journal_mode = WAL");
  database.exec(
    "CREATE TABLE orders (id INTEGER PRIMARY KEY, ordered_at TEXT, customer TEXT, amount NUMERIC, paid INTEGER, coupon TEXT, note TEXT)",
  );
  database.close();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) createTable("out/orders.db");
