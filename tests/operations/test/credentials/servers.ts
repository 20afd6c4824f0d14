/**
 * Creates a user with a given password on each server that has passwords. Shared servers get a user of their own, and those
 * whose users are in a file get a private process.
 * @module
 */

import { execFile } from "node:child_process";
import { pbkdf2Sync, randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmod } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePort, httpStub, runProcess, TempDir } from "@mqb/testkit";
import { Kafka, logLevel } from "kafkajs";
import { MongoClient } from "mongodb";
import mysql from "mysql2/promise";
import pg from "pg";
import { expect, onTestFinished } from "vitest";
import { requiredEnv } from "../dead-letters/support.ts";

const run = promisify(execFile);

export interface Account {
  /** The URI of a target or a mirror. `login` is `user:password@`, or empty. */
  uri(login: string): string;
  /** The same endpoint in the long form, if that has a URL with a login. */
  endpoint?(login: string): object;
  /** The options that replace the login of the URI. Absent if there are none. */
  options?(password: string): object;
  /** Set for a change stream, which is a source. */
  readonly mirror?: { insert(id: number): Promise<unknown> };
}

type CreateAccount = (user: string, password: string) => Promise<Account>;

const hostOf = (variable: string): string => new URL(requiredEnv(variable)).host;
const loginOf = (username: string) => (password: string) => ({ username, password });

async function postgresUser(user: string, password: string) {
  const url = requiredEnv("MQB_TEST_POSTGRES_URL");
  const client = new pg.Client(url);
  await client.connect();
  await client.query(
    `CREATE ROLE ${user} LOGIN SUPERUSER PASSWORD ${client.escapeLiteral(password)}; CREATE SCHEMA ${user}`,
  );
  await client.query(`CREATE TABLE ${user}.t (id int PRIMARY KEY); CREATE TABLE ${user}.log (id int)`);
  onTestFinished(async () => {
    const slots = `FROM pg_replication_slots WHERE slot_name = '${user}'`;
    await expect.poll(async () => (await client.query(`SELECT ${slots} AND active`)).rowCount).toBe(0);
    await client.query(`SELECT pg_drop_replication_slot(slot_name) ${slots}`);
    await client.query(`DROP SCHEMA ${user} CASCADE; DROP OWNED BY ${user} CASCADE; DROP ROLE ${user}`);
    await client.end();
  });
  const insert = (id: number) => client.query(`INSERT INTO ${user}.t VALUES (${id})`);
  return { address: `${new URL(url).host}/postgres`, mirror: { insert } };
}

async function mariadbUser(user: string, password: string) {
  const client = await mysql.createConnection(requiredEnv("MQB_TEST_MARIADB_URL"));
  // Other tests read the binary log.
  const unlogged = (statement: string, values: string[] = []) =>
    client.query(`SET STATEMENT sql_log_bin = 0 FOR ${statement}`, values);
  await unlogged(`CREATE USER ${user} IDENTIFIED BY ?`, [password]);
  await unlogged(`GRANT ALL PRIVILEGES ON *.* TO ${user}`);
  await client.query(`CREATE DATABASE ${user}`);
  await client.query(`CREATE TABLE ${user}.t (id int PRIMARY KEY)`);
  await client.query(`CREATE TABLE ${user}.log (id int)`);
  onTestFinished(async () => {
    await unlogged(`DROP USER ${user}`);
    await client.query(`DROP DATABASE ${user}`);
    await client.end();
  });
  const insert = (id: number) => client.query(`INSERT INTO ${user}.t VALUES (${id})`);
  return { address: `${hostOf("MQB_TEST_MARIADB_URL")}/${user}`, mirror: { insert } };
}

/** Sends one request over TCP, and returns the first chunk of the response. */
async function exchange(address: string, request: string | Buffer): Promise<Buffer> {
  const [host, port] = address.split(":");
  const socket = connect(Number(port), host!);
  socket.write(request);
  const [response] = await once(socket, "data");
  socket.destroy();
  return response as Buffer;
}

async function redisCommand(...words: string[]): Promise<void> {
  const request = `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join("")}`;
  expect(String(await exchange(hostOf("MQB_TEST_REDIS_URL"), request))).toMatch(/^[+:]/);
}

async function rabbitmqCall(call: string): Promise<void> {
  const [command, ...options] = requiredEnv("MQB_TEST_RABBITMQ_CALL").split(" ");
  // By default, every erl_call has the node name c17. It cannot connect until the server has noticed the exit of the previous one.
  const nodeName = `test_${randomBytes(8).toString("hex")}`;
  const running = run(command!, [...options, "-h", nodeName, "-e"]);
  running.child.stdin!.end(`rabbit_auth_backend_internal:${call}.\n`);
  expect((await running).stdout.trim()).toBe("{ok, ok}");
}

/** AlterUserScramCredentials, which kafkajs lacks. Kafka's own tool starts a JVM, and cannot quote every password. */
async function createScramUser(user: string, password: string): Promise<void> {
  const compact = (bytes: Buffer): Buffer => Buffer.concat([Buffer.of(bytes.length + 1), bytes]);
  const salt = randomBytes(16);
  const body = Buffer.concat([
    // API 51, version 0, correlation id 1, no client id, no tags, no deletions, one insertion.
    Buffer.from("0033000000000001ffff000102", "hex"),
    compact(Buffer.from(user)),
    // SCRAM-SHA-256 with 4096 iterations.
    Buffer.from("0100001000", "hex"),
    compact(salt),
    compact(pbkdf2Sync(password, salt, 4096, 32, "sha256")),
    Buffer.of(0, 0),
  ]);
  const request = Buffer.concat([Buffer.of(0, 0, 0, body.length), body]);
  const response = await exchange(requiredEnv("MQB_TEST_KAFKA_URL"), request);
  expect(response.readInt16BE(response.indexOf(user) + user.length)).toBe(0);

  // The broker learns about the user after the controller has responded.
  const admin = new Kafka({
    brokers: [requiredEnv("MQB_TEST_KAFKA_SASL_URL")],
    sasl: { mechanism: "scram-sha-256", username: user, password },
    retry: { retries: 0 },
    logLevel: logLevel.NOTHING,
  }).admin();
  await expect.poll(() => admin.connect()).toBeUndefined();
  await admin.disconnect();
}

async function privateFolder(): Promise<TempDir> {
  const folder = await TempDir.create();
  onTestFinished(() => folder.remove());
  return folder;
}

function startServer(command: string, ...args: string[]) {
  const server = runProcess({ command, args });
  onTestFinished(async () => void (await server.kill()));
  return server;
}

const basic = (user: string, password: string): string =>
  `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;

export const SERVERS: Readonly<Record<string, CreateAccount>> = {
  async PostgreSQL(user, password) {
    const { address } = await postgresUser(user, password);
    return {
      uri: (login) => `postgres://${login}${address}?table=${user}.log`,
      endpoint: (login) => ({ postgres: { url: `postgres://${login}${address}`, table: `${user}.log` } }),
      options: loginOf(user),
    };
  },

  async "PostgreSQL CDC"(user, password) {
    const { address, mirror } = await postgresUser(user, password);
    return { uri: (login) => `postgres-cdc://${login}${address}?tables=${user}.t&slot_name=${user}`, mirror };
  },

  async MariaDB(user, password) {
    const { address } = await mariadbUser(user, password);
    return {
      uri: (login) => `mysql://${login}${address}?table=log`,
      endpoint: (login) => ({ mysql: { url: `mysql://${login}${address}`, table: "log" } }),
      options: loginOf(user),
    };
  },

  async "MariaDB CDC"(user, password) {
    const { address, mirror } = await mariadbUser(user, password);
    return { uri: (login) => `mysql-cdc://${login}${address}?tables=t`, mirror };
  },

  async MongoDB(user, password) {
    const client = await MongoClient.connect(requiredEnv("MQB_TEST_MONGODB_URL"));
    await client.db("admin").command({ createUser: user, pwd: password, roles: ["root"] });
    onTestFinished(async () => {
      await client.db("admin").command({ dropUser: user });
      await client.db(user).dropDatabase();
      await client.close();
    });
    const host = hostOf("MQB_TEST_MONGODB_URL");
    return {
      uri: (login) => `mongodb://${login}${host}/${user}/log?authSource=admin`,
      endpoint: (login) => ({ mongodb: { url: `mongodb://${login}${host}`, database: user, collection: "log" } }),
      options: loginOf(user),
    };
  },

  async Redis(user, password) {
    await redisCommand("ACL", "SETUSER", user, "on", `>${password}`, "~*", "&*", "+@all");
    onTestFinished(async () => {
      await redisCommand("ACL", "DELUSER", user);
      await redisCommand("DEL", user);
    });
    const host = hostOf("MQB_TEST_REDIS_URL");
    return {
      uri: (login) => `redis://${login}${host}?stream=${user}`,
      endpoint: (login) => ({ redis_streams: { url: `redis://${login}${host}`, stream: user } }),
      options: loginOf(user),
    };
  },

  async NATS(user, password) {
    const server = startServer(
      requiredEnv("MQB_TEST_NATS_SERVER"),
      "-a=127.0.0.1",
      "-p=-1",
      `--user=${user}`,
      `--pass=${password}`,
    );
    const host = /127\.0\.0\.1:\d+/.exec(await server.line(/Listening for client connections/))![0];
    await server.line(/Server is ready/);
    return {
      uri: (login) => `nats://${login}${host}/log?no_jetstream=true`,
      endpoint: (login) => ({ nats: { url: `nats://${login}${host}`, subject: "log", no_jetstream: true } }),
      options: loginOf(user),
    };
  },

  async RabbitMQ(user, password) {
    const binary = (text: string): string => `<<${[...Buffer.from(text)]}>>`;
    const terms = (...texts: string[]): string => `(${texts.map(binary)})`;
    await rabbitmqCall(`add_user${terms(user, password, "test")}`);
    onTestFinished(() => rabbitmqCall(`delete_user${terms(user, "test")}`));
    await rabbitmqCall(`set_permissions${terms(user, "/", ".*", ".*", ".*", "test")}`);
    const host = hostOf("MQB_TEST_RABBITMQ_URL");
    return {
      uri: (login) => `amqp://${login}${host}?queue=${user}&no_declare_queue=false`,
      endpoint: (login) => ({ amqp: { url: `amqp://${login}${host}`, queue: user } }),
      options: loginOf(user),
    };
  },

  async Mosquitto(user, password) {
    const bin = requiredEnv("MQB_TEST_MQTT_BIN");
    const folder = await privateFolder();
    await run(join(bin, "mosquitto_passwd"), ["-b", "-c", folder.file("users"), user, password]);
    // Started by root, Mosquitto changes to another user.
    await Promise.all([chmod(folder.path, 0o755), chmod(folder.file("users"), 0o644)]);
    const port = await freePort();
    const settings = await folder.write("conf", `password_file ${folder.file("users")}\nlistener ${port} 127.0.0.1\n`);
    await startServer(join(bin, "../sbin/mosquitto"), "-c", settings).line(/running/);
    return {
      uri: (login) => `mqtt://${login}127.0.0.1:${port}/log?require_subscriber=false`,
      endpoint: (login) => ({
        mqtt: { url: `mqtt://${login}127.0.0.1:${port}`, topic: "log", require_subscriber: false },
      }),
      options: loginOf(user),
    };
  },

  async Kafka(user, password) {
    await createScramUser(user, password);
    const options = "security.protocol=sasl_plaintext&sasl.mechanism=SCRAM-SHA-256";
    return {
      uri: (login) => `kafka://${login}${requiredEnv("MQB_TEST_KAFKA_SASL_URL")}/${user}?${options}`,
      options: loginOf(user),
    };
  },

  /** The test server has one user, so a gateway checks the password. */
  async ClickHouse(user, password) {
    const { origin, username, password: own } = new URL(requiredEnv("MQB_TEST_CLICKHOUSE_URL"));
    const gateway = await httpStub(async ({ path, headers, body }) => {
      if (headers.authorization !== basic(user, password))
        return {
          status: 403,
          body: `Code: 516. DB::Exception: Authentication failed: ${headers.authorization}. (AUTHENTICATION_FAILED)`,
        };
      const encoding = headers["content-encoding"] && { "content-encoding": headers["content-encoding"] };
      const forwarded = { authorization: basic(username, own), ...encoding };
      const response = await fetch(origin + path, { method: "POST", headers: forwarded, body: new Uint8Array(body) });
      return { status: response.status, body: await response.text() };
    });
    onTestFinished(async () => await gateway[Symbol.asyncDispose]());
    const host = `127.0.0.1:${gateway.port}`;
    return {
      uri: (login) => `clickhouse://${login}${host}/default?table=${user}`,
      endpoint: (login) => ({ clickhouse: { url: `http://${login}${host}`, table: user } }),
      options: loginOf(user),
    };
  },

  async HTTP(user, password) {
    const server = await httpStub(({ headers: { authorization } }) =>
      authorization === basic(user, password)
        ? {}
        : { status: 401, body: `wrong password in ${authorization?.slice(6)}` },
    );
    onTestFinished(async () => await server[Symbol.asyncDispose]());
    const uri = (login: string): string => `http://${login}127.0.0.1:${server.port}/log`;
    return {
      uri,
      endpoint: (login) => ({ http: { url: uri(login) } }),
      options: (next) => ({ basic_auth: [user, next] }),
    };
  },
};
