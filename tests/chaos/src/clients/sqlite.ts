import { execFile } from "node:child_process";
import { statSync } from "node:fs";
import { promisify } from "node:util";
import type { SinkClient, SourceClient } from "../pairs/pair.ts";

/** Uses Python's SQLite client, which is independent of mqb's. */
const PROGRAM = `
import json, sqlite3, sys
db = sqlite3.connect(sys.argv[1], timeout=60)
command = sys.argv[2]
if command == "create":
    db.execute("CREATE TABLE rows (n INTEGER PRIMARY KEY, key TEXT NOT NULL, text TEXT NOT NULL)")
elif command == "append":
    rows = [json.loads(line) for line in sys.stdin.read().split("\\n") if line]
    db.executemany("INSERT INTO rows VALUES (:n, :key, :text)", rows)
else:
    for n, key, text in db.execute("SELECT n, key, text FROM rows ORDER BY rowid"):
        print('{"n":%d,"key":"%s","text":"%s"}' % (n, key, text))
db.commit()
`;

async function python(path: string, command: string, input = ""): Promise<string> {
  const running = promisify(execFile)("python3", ["-c", PROGRAM, path, command], { maxBuffer: 2 ** 30 });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

/** A database file with a column for each field of a row. */
export async function sqliteRecords(
  path: string,
): Promise<{ readonly source: SourceClient; readonly sink: SinkClient }> {
  await python(path, "create");
  return {
    source: { append: async (rows) => void (await python(path, "append", rows.join("\n"))) },
    sink: {
      // Each transaction modifies the file.
      async progress() {
        return statSync(path).mtimeMs;
      },
      async readAll() {
        const lines = (await python(path, "read")).split("\n");
        lines.pop();
        return lines;
      },
    },
  };
}
