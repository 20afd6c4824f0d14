import { execFile } from "node:child_process";
import { promisify } from "node:util";
import pg from "pg";
import type { SinkClient, SourceClient, TestContext } from "../pairs/pair.ts";
import type { PrivateServer } from "../servers.ts";

/** One column per field of a row. */
const RECORD = "n bigint NOT NULL, key text NOT NULL, text text NOT NULL";
const QUEUE = "id bigserial PRIMARY KEY, payload bytea NOT NULL, locked_until timestamptz, created_at timestamptz";
const MAX_ATTEMPTS = 30;

/** A database on a private server, written with `pg` and read with psql. */
export class PostgresDatabase {
  readonly url: URL;
  private client: pg.Client | undefined;

  private constructor(url: URL) {
    this.url = url;
  }

  static async on(server: PrivateServer, context: TestContext): Promise<PostgresDatabase> {
    const variables = await server.variables();
    const url = new URL([...variables].find(([name]) => name.endsWith("_URL"))![1]);
    url.port = String(server.address.port);
    const database = new PostgresDatabase(url);
    context.defer(() => database.client?.end().catch(() => {}));
    return database;
  }

  /** The URL that mqb connects to. */
  urlVia({ host, port }: { readonly host: string; readonly port: number }): string {
    const url = new URL(this.url);
    url.hostname = host;
    url.port = String(port);
    return url.href;
  }

  /** Creates a table with one column per field. */
  async createTable(
    name: string,
    primaryKey: "n" | "record" = "n",
  ): Promise<{ readonly source: SourceClient; readonly sink: SinkClient }> {
    const columns = primaryKey === "record" ? `${RECORD}, record bigint` : RECORD;
    await this.run(`CREATE TABLE ${name} (${columns}, PRIMARY KEY (${primaryKey}))`);
    const insert = `INSERT INTO ${name} SELECT * FROM json_populate_recordset(NULL::${name}, $1::json) ON CONFLICT DO NOTHING`;
    return {
      source: { append: async (rows) => void (await this.run(insert, [`[${rows.join(",")}]`])) },
      sink: {
        progress: () => this.number(`SELECT coalesce(max(n), -1) FROM ${name}`),
        readAll: async () => this.lines(`SELECT '{"n":'||n||',"key":"'||key||'","text":"'||text||'"}' FROM ${name}`),
      },
    };
  }

  async queue(name: string): Promise<SourceClient> {
    await this.run(`CREATE TABLE ${name} (${QUEUE})`);
    return {
      append: async (rows) =>
        void (await this.run(
          `INSERT INTO ${name} (payload) SELECT convert_to(value, 'UTF8') FROM unnest($1::text[]) AS value`,
          [rows],
        )),
      isEmpty: async () => (await this.number(`SELECT count(*) FROM ${name}`)) === 0,
    };
  }

  /** Retries across server restarts, so a statement may run twice. */
  private async run(text: string, values: unknown[] = []): Promise<pg.QueryResult> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await (await this.connected()).query(text, values);
      } catch (error) {
        this.client = undefined;
        if (attempt === MAX_ATTEMPTS) throw error;
        await new Promise((resolve) => setTimeout(resolve, 200));
      }
    }
  }

  /** Returns -1 while the server is unavailable. */
  private async number(query: string): Promise<number> {
    try {
      const { rows } = await (await this.connected()).query<Record<string, string>>(query);
      return Number(Object.values(rows[0]!)[0]);
    } catch {
      this.client = undefined;
      return -1;
    }
  }

  private async connected(): Promise<pg.Client> {
    if (this.client) return this.client;
    const client = new pg.Client({ connectionString: this.url.href });
    client.on("error", () => {
      if (this.client === client) this.client = undefined;
    });
    await client.connect();
    return (this.client = client);
  }

  private async lines(query: string): Promise<string[]> {
    const args = ["-X", "-q", "-At", "-v", "ON_ERROR_STOP=1", "-c", query, this.url.href];
    const { stdout } = await promisify(execFile)("psql", args, { maxBuffer: 2 ** 30 });
    const lines = stdout.split("\n");
    lines.pop();
    return lines;
  }
}
