import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

export const spoolToSpool: Pair = {
  name: "spool-spool",
  services: [],
  async open(context) {
    const [from, to] = [join(context.directory, "from"), join(context.directory, "to")];
    for (const path of [from, to]) mkdirSync(path);
    const chunks = () => readdirSync(to).filter((name) => name.endsWith(".bin"));
    let sequence = 0;
    return {
      plugins: [pluginDirectory("dir-spool")],
      input: { dir_spool: { path: from } },
      output: { dir_spool: { path: to } },
      concurrency: 2,
      rowScale: BROKER_ROW_SCALE,
      source: {
        async append(rows) {
          for (const row of rows) {
            const path = join(from, `${String(sequence++).padStart(9, "0")}.bin`);
            writeFileSync(`${path}.tmp`, row);
            renameSync(`${path}.tmp`, path);
          }
        },
      },
      sink: {
        progress: async () => chunks().length,
        readAll: async () =>
          chunks()
            .sort()
            .map((name) => readFileSync(join(to, name), "utf8")),
      },
      faults: { servers: [] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

/** Accesses the database of a `sled` endpoint with Python's SQLite client. */
const SLED_CLIENT = `
import sqlite3, sys, uuid
db = sqlite3.connect(sys.argv[1] + "/queue.sqlite", timeout=60)
if sys.argv[2] == "create":
    db.executescript("""
        PRAGMA journal_mode = WAL;
        PRAGMA application_id = 0x6d716271;
        PRAGMA user_version = 1;
        CREATE TABLE messages (key INTEGER PRIMARY KEY AUTOINCREMENT, tree TEXT, id TEXT, metadata TEXT, payload BLOB);
        CREATE INDEX messages_by_tree ON messages (tree, key);
        CREATE TABLE instance AS SELECT 1 AS id""")
elif sys.argv[2] == "append":
    rows = [(str(uuid.uuid4()), line) for line in sys.stdin.buffer.read().splitlines()]
    db.executemany("INSERT INTO messages VALUES (NULL, 'default', ?, '[]', ?)", rows)
elif sys.argv[2] == "count":
    print(db.execute("SELECT count(*) FROM messages").fetchone()[0])
else:
    sys.stdout.buffer.write(b"\\n".join(row[0] for row in db.execute("SELECT payload FROM messages ORDER BY key")))
db.commit()
`;

function sled(path: string, command: "create" | "append" | "count" | "read", input = ""): string {
  return execFileSync("python3", ["-c", SLED_CLIENT, path, command], { input, encoding: "utf8", maxBuffer: 2 ** 30 });
}

export const sledToSled: Pair = {
  name: "sled-sled",
  services: [],
  async open(context) {
    const [from, to] = [join(context.directory, "from"), join(context.directory, "to")];
    for (const path of [from, to]) {
      mkdirSync(path);
      sled(path, "create");
    }
    return {
      plugins: [pluginDirectory("sled")],
      input: { sled: { path: from, delete_after_read: true } },
      output: { sled: { path: to } },
      concurrency: 2,
      source: { append: async (rows) => void sled(from, "append", rows.join("\n")) },
      sink: {
        progress: async () => Number(sled(to, "count")),
        readAll: async () => sled(to, "read").split("\n"),
      },
      faults: { servers: [] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};
