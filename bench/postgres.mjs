// Scratch databases on the test server.
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { here } from "./paths.mjs";

const pg = createRequire(here("../plugins/postgres/package.json"))("pg");
const server = process.env.MQB_TEST_POSTGRES_URL ?? "postgres://mqb:test-password@127.0.0.1:25432/postgres";
let created = 0;

/** Creates a database. `remove` drops it together with its replication slots. */
function createDatabase() {
  const name = `mqb_bench_${process.pid}_${created++}`;
  psql(server, `CREATE DATABASE ${name}`);
  // A slot stays active for a moment after its reader was killed, and would prevent the drop.
  const backends = `SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname = '${name}'`;
  return {
    url: `${new URL(`/${name}`, server).href}?sslmode=disable`,
    remove: () => psql(server, backends, `DROP DATABASE ${name} WITH (FORCE)`),
  };
}

/** Creates a database, and returns its `url`, a connected `client` of pg, and `remove`. */
export async function openDatabase() {
  const { url, remove } = createDatabase();
  const client = await new pg.Client(url).connect();
  return { url, client, remove: () => client.end().finally(remove) };
}

/** Passes the URL of a new database to `use`, and then drops it. */
export async function withDatabase(use) {
  const { url, remove } = createDatabase();
  try {
    return await use(url);
  } finally {
    remove();
  }
}

/** Like `withDatabase`, with a connected client of pg as the second argument. */
export async function withClient(use) {
  const { url, client, remove } = await openDatabase();
  try {
    return await use(url, client);
  } finally {
    await remove();
  }
}

export function psql(url, ...statements) {
  const [program, ...args] = psqlCommand(url, ...statements);
  return execFileSync(program, args, { encoding: "utf8" }).trim();
}

export function psqlCommand(url, ...statements) {
  return ["psql", "-XqAt", "-vON_ERROR_STOP=1", url, ...statements.flatMap((sql) => ["-c", sql])];
}
