import pg from "pg";
import { onTestFinished } from "vitest";
import { server, uniqueName } from "./project.ts";

async function queryAt<T>(url: string, sql: string): Promise<T[]> {
  const client = new pg.Client(url);
  await client.connect();
  try {
    return (await client.query(sql)).rows;
  } finally {
    await client.end();
  }
}

/** Creates a database that is dropped after the test. Each query has its own connection, so the server may restart. */
export async function createDatabase(name = "POSTGRES") {
  const database = uniqueName();
  await queryAt(server(name), `CREATE DATABASE ${database}`);
  onTestFinished(async () => void (await queryAt(server(name), `DROP DATABASE ${database} WITH (FORCE)`)));

  const url = new URL(`/${database}`, server(name)).href;
  const query = <T>(sql: string) => queryAt<T>(url, sql);
  /** Returns no rows while the table is missing. */
  const select = <T>(sql: string) =>
    query<T>(sql).catch((error) => (error.code === "42P01" ? [] : Promise.reject(error)));
  return {
    url,
    query,
    select,
    /** The messages in the stored rows of a route whose first total is a count. */
    async countedBy(route: string) {
      const [row] = await select<{ n: string }>(
        `SELECT sum((totals::json ->> 0)::numeric) AS n FROM mqb_window_${route}`,
      );
      return Number(row?.n ?? 0);
    },
  };
}
