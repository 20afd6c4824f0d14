import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { onTestFinished } from "vitest";

export const installation = {
  version: "0.0.0",
  folder: fileURLToPath(new URL("../..", import.meta.url)),
  importPlugin: (name: string) => import(name),
};

export function requiredEnv(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set`);
  return value;
}

export function uniqueName(): string {
  return `dead${randomUUID().replaceAll("-", "")}`;
}

/** Creates a PostgreSQL schema that is dropped after the test. */
export async function createSchema() {
  const url = requiredEnv("MQB_TEST_POSTGRES_URL");
  const client = new pg.Client(url);
  const schema = uniqueName();
  await client.connect();
  await client.query(`CREATE SCHEMA ${schema}; SET search_path = ${schema}`);
  onTestFinished(async () => {
    await client.query(`DROP SCHEMA ${schema} CASCADE`);
    await client.end();
  });
  return { url, schema, client };
}
