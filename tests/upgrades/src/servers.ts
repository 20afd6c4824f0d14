import { setTimeout as delay } from "node:timers/promises";
import { S3 } from "@aws-sdk/client-s3";
import { Redis } from "ioredis";
import { BSON, type Db, MongoClient } from "mongodb";
import mysql from "mysql2/promise";
import pg from "pg";
import { type Entries, type SqlSystem, type System, serverUrl } from "./system.ts";

async function entriesOf(names: readonly string[], read: (name: string) => Promise<string>): Promise<Entries> {
  const entries: Entries = {};
  for (const name of names.toSorted()) entries[name] = await read(name);
  return entries;
}

async function postgres(name: string, variable: string): Promise<SqlSystem> {
  const admin = new pg.Client(serverUrl("POSTGRES").href);
  await admin.connect();
  const existing = await admin.query("SELECT FROM pg_database WHERE datname = $1", [name]);
  if (existing.rowCount === 0) await admin.query(`CREATE DATABASE ${name}`);

  const url = serverUrl("POSTGRES", `/${name}`).href;
  const client = new pg.Client({ connectionString: url, options: "-c bytea_output=escape" });
  await client.connect();

  const query = async (text: string): Promise<string[]> => {
    const results = [await client.query({ text, rowMode: "array" })].flat();
    return results.flatMap(({ rows }) => rows.map(([value]) => String(value)));
  };
  const dropSlots = async (): Promise<void> => {
    const slots = `FROM pg_replication_slots WHERE database = '${name}'`;
    while ((await query(`SELECT 1 ${slots} AND active`)).length > 0) await delay(20);
    await query(`SELECT pg_drop_replication_slot(slot_name) ${slots}`);
  };
  const dumpTable = async (table: string): Promise<string> => {
    const elements = await query(`
      SELECT concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod),
        CASE WHEN attnotnull THEN 'NOT NULL' END, 'DEFAULT ' || pg_get_expr(adbin, adrelid))
      FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attrelid = '${table}'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
      SELECT format('CONSTRAINT %I %s', conname, pg_get_constraintdef(oid))
      FROM pg_constraint WHERE conrelid = '${table}'::regclass AND contype <> 'n' ORDER BY 1`);
    const [rows] = await query(`SELECT coalesce(json_agg(t ORDER BY t::text), '[]')::text FROM ${table} t`);
    const insert = `INSERT INTO ${table} SELECT * FROM json_populate_recordset(NULL::${table}, $$${rows}$$)`;
    return `CREATE TABLE ${table} (${elements.join(", ")});\n${insert}`;
  };

  return {
    env: { [variable]: url, [`${variable}_CDC`]: url.replace("postgres:", "postgres-cdc:") },
    query,
    dump: async () => entriesOf(await query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"), dumpTable),
    async restore(entries) {
      await dropSlots();
      const publications = await query("SELECT 'DROP PUBLICATION ' || pubname FROM pg_publication");
      await query(
        [...publications, "DROP SCHEMA public CASCADE", "CREATE SCHEMA public", ...Object.values(entries)].join(";"),
      );
    },
    async close() {
      await dropSlots();
      await client.end();
      await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
      await admin.end();
    },
  };
}

async function mariadb(name: string): Promise<SqlSystem> {
  const options = { rowsAsArray: true, dateStrings: true, supportBigNumbers: true, multipleStatements: true };
  const client = await mysql.createConnection({ uri: serverUrl("MARIADB").href, ...options });
  const url = serverUrl("MARIADB", `/${name}`).href;

  const rowsOf = async (sql: string): Promise<unknown[][]> => {
    const [result] = await client.query(sql);
    return Array.isArray(result) ? (result as unknown[]).filter(Array.isArray) : [];
  };
  const query = async (sql: string): Promise<string[]> => (await rowsOf(sql)).map(([value]) => String(value));
  const dumpTable = async (table: string): Promise<string> => {
    const [definition = []] = await rowsOf(`SHOW CREATE TABLE ${table}`);
    const rows = await rowsOf(`SELECT * FROM ${table} ORDER BY 1`);
    // The binary columns of these scenarios hold text, which stays readable this way.
    const texts = rows.map((row) => row.map((value) => (Buffer.isBuffer(value) ? value.toString() : value)));
    return [definition[1], ...texts.map((row) => `INSERT INTO ${table} VALUES (${client.escape(row)})`)].join(";\n");
  };

  return {
    env: { MYSQL: url, MYSQL_CDC: url.replace("mysql:", "mysql-cdc:") },
    query,
    dump: async () => entriesOf(await query("SHOW TABLES"), dumpTable),
    async restore(entries) {
      await query(`DROP DATABASE IF EXISTS ${name}; CREATE DATABASE ${name}; USE ${name}`);
      for (const statements of Object.values(entries)) await query(statements);
    },
    async close() {
      await query(`DROP DATABASE ${name}`);
      await client.end();
    },
  };
}

async function mongodb(name: string): Promise<System & { readonly db: Db }> {
  const client = await MongoClient.connect(serverUrl("MONGODB").href);
  const db = client.db(name);

  const dumpCollection = async (collection: string): Promise<string> => {
    const documents = await db.collection(collection).find({}, { sort: "_id", promoteLongs: false }).toArray();
    // A TTL index would delete the documents of an old fixture.
    const indexes = (await db.collection(collection).indexes()).filter(
      (index) => index.expireAfterSeconds === undefined,
    );
    return JSON.stringify({ indexes, documents: BSON.EJSON.serialize(documents, { relaxed: false }) });
  };

  return {
    env: { MONGO: serverUrl("MONGODB", `/${name}?authSource=admin`).href },
    db,
    dump: async () =>
      entriesOf(
        (await db.collections()).map(({ collectionName }) => collectionName),
        dumpCollection,
      ),
    async restore(entries) {
      await db.dropDatabase();
      for (const [collection, text] of Object.entries(entries)) {
        const { indexes, documents } = JSON.parse(text);
        await db.collection(collection).createIndexes(indexes);
        if (documents.length > 0)
          await db.collection(collection).insertMany(BSON.EJSON.deserialize(documents, { relaxed: false }));
      }
    },
    async close() {
      await db.dropDatabase();
      await client.close();
    },
  };
}

/** The keys that contain the name, which is also that of the scenario's route. */
async function redis(name: string): Promise<System> {
  const url = serverUrl("REDIS").href;
  const client = new Redis(url);
  const keys = () => client.keys(`*${name}*`);
  const restore = async (entries: Entries): Promise<void> => {
    for (const key of await keys()) await client.del(key);
    for (const [key, value] of Object.entries(entries)) await client.set(key, value);
  };

  return {
    env: { REDIS: url },
    dump: async () => entriesOf(await keys(), async (key) => (await client.get(key)) ?? ""),
    restore,
    close: () => restore({}).finally(() => client.disconnect()),
  };
}

async function s3(name: string): Promise<System> {
  const { origin, username: accessKeyId, password: secretAccessKey } = serverUrl("MINIO");
  const region = "us-east-1";
  const client = new S3({
    endpoint: origin,
    region,
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey },
  });
  const Bucket = name.replaceAll("_", "-");
  await client.headBucket({ Bucket }).catch(() => client.createBucket({ Bucket }));

  const keys = async () => (await client.listObjectsV2({ Bucket })).Contents?.flatMap(({ Key }) => Key ?? []) ?? [];
  const read = async (Key: string) =>
    (await (await client.getObject({ Bucket, Key })).Body?.transformToString("latin1")) ?? "";
  const restore = async (entries: Entries): Promise<void> => {
    for (const Key of await keys()) await client.deleteObject({ Bucket, Key });
    for (const [Key, text] of Object.entries(entries))
      await client.putObject({ Bucket, Key, Body: Buffer.from(text, "latin1") });
  };

  return {
    env: {
      S3: `s3://${Bucket}`,
      AWS_ENDPOINT_URL: origin,
      AWS_REGION: region,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    },
    dump: async () => entriesOf(await keys(), read),
    restore,
    async close() {
      await restore({});
      await client.deleteBucket({ Bucket });
      client.destroy();
    },
  };
}

/** One index, and the entries of the server's shared journal that contain its name. */
async function meilisearch(name: string): Promise<System> {
  const { origin } = serverUrl("MEILISEARCH");
  const key = process.env["MQB_TEST_MEILISEARCH_KEY"];
  const headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
  const indexes = [name, "mqb_journal"];

  const request = async (path: string, init?: RequestInit) =>
    JSON.parse(await (await fetch(origin + path, { headers, ...init })).text());
  const runTask = async (path: string, init: RequestInit): Promise<void> => {
    const { taskUid } = await request(path, init);
    while ((await request(`/tasks/${taskUid}`)).finishedAt === null) await delay(20);
  };
  const documentsOf = async (index: string): Promise<{ id: string }[]> => {
    const { results = [] } = await request(`/indexes/${index}/documents?limit=1000000`);
    return results.filter((document: unknown) => index === name || JSON.stringify(document).includes(name));
  };
  const restore = async (entries: Entries): Promise<void> => {
    await runTask(`/indexes/${name}`, { method: "DELETE" });
    for (const { id } of await documentsOf("mqb_journal"))
      await runTask(`/indexes/mqb_journal/documents/${id}`, { method: "DELETE" });

    for (const [index, documents] of Object.entries(entries)) {
      // The route of another test would delete journal entries that are older than a week.
      const body = documents.replace(/"at":\d+/g, `"at":${Date.now()}`);
      await runTask(`/indexes/${index}/documents?primaryKey=id`, { method: "POST", body });
    }
  };

  return {
    env: { MEILI: `${origin.replace("http", "meilisearch")}/${name}?api_key=${key}` },
    dump: () => entriesOf(indexes, async (index) => JSON.stringify(await documentsOf(index))),
    restore,
    close: () => restore({}),
  };
}

export const SERVERS = {
  postgres: (name: string) => postgres(name, "PG"),
  /** A second PostgreSQL database. */
  target: (name: string) => postgres(`${name}_target`, "TARGET"),
  mariadb,
  mongodb,
  redis,
  s3,
  meilisearch,
};

export type Servers = { [Name in keyof typeof SERVERS]: Awaited<ReturnType<(typeof SERVERS)[Name]>> };
