import { spawn } from "node:child_process";
import { setTimeout as wait } from "node:timers/promises";
import type { SourceClient } from "../pairs/pair.ts";
import type { PrivateServer } from "../servers.ts";

/** One column per field of a row. */
const RECORD = "`n` bigint PRIMARY KEY, `key` varchar(16) NOT NULL, `text` varchar(255) NOT NULL";
const MAX_ATTEMPTS = 30;
const RETRY_DELAY_MS = 200;

interface Row {
  readonly n: number;
  readonly key: string;
  readonly text: string;
}

/** A database on a private server, written with the MariaDB command-line client. */
export class MariadbDatabase {
  private readonly url: URL;

  private constructor(url: URL) {
    this.url = url;
  }

  static async on(server: PrivateServer): Promise<MariadbDatabase> {
    const variables = await server.variables();
    const url = new URL([...variables].find(([name]) => name.endsWith("_URL"))![1]);
    url.port = String(server.address.port);
    return new MariadbDatabase(url);
  }

  /** The URL that mqb connects to. */
  urlVia({ host, port }: { readonly host: string; readonly port: number }): string {
    const url = new URL(this.url);
    url.hostname = host;
    url.port = String(port);
    return url.href;
  }

  /** Creates a table with one column per field. `rowsPerTransaction` is the number of rows per transaction. */
  async createTable(name: string, rowsPerTransaction: number): Promise<SourceClient> {
    await this.run(`CREATE TABLE \`${name}\` (${RECORD}) ENGINE=InnoDB;`);
    return {
      append: async (rows) => {
        let statements = "";
        // A retry skips rows that are already inserted, so they appear once in the binary log.
        for (let at = 0; at < rows.length; at += rowsPerTransaction)
          statements += `INSERT IGNORE INTO \`${name}\` VALUES ${rows
            .slice(at, at + rowsPerTransaction)
            .map(values)
            .join(",")};\n`;
        await this.run(statements);
      },
    };
  }

  /** Retries across server restarts. */
  private async run(statements: string): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.client(statements);
      } catch (error) {
        if (attempt === MAX_ATTEMPTS) throw error;
        await wait(RETRY_DELAY_MS);
      }
    }
  }

  private client(statements: string): Promise<void> {
    const { url } = this;
    const args = ["--no-defaults", "--protocol=TCP", `--host=${url.hostname}`, `--port=${url.port}`];
    args.push(`--user=${url.username}`, "--batch", url.pathname.slice(1));
    const env = { ...process.env, MYSQL_PWD: decodeURIComponent(url.password) };
    return new Promise((resolve, reject) => {
      const child = spawn("mariadb", args, { env, stdio: ["pipe", "ignore", "pipe"] });
      let output = "";
      child.stderr.on("data", (chunk: Buffer) => (output += chunk));
      child.on("error", reject);
      child.on("close", (code) =>
        code === 0 ? resolve() : reject(new Error(`mariadb ended with ${code}: ${output}`)),
      );
      // The exit code reports the cause of a broken pipe.
      child.stdin.on("error", () => {});
      child.stdin.end(statements);
    });
  }
}

/** Keys and strings contain only letters, digits and hyphens. */
function values(text: string): string {
  const row = JSON.parse(text) as Row;
  return `(${row.n},'${row.key}','${row.text}')`;
}
