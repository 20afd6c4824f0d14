// Independent clients of the test servers. Each function creates something named `lab.name`, and removes it at the end.
import { AMQPClient } from "@cloudamqp/amqp-client";
import { eventually, freePort, httpStub, type StubRequest, type StubResponse } from "@mqb/testkit";
import { Redis } from "ioredis";
import { Kafka, type KafkaMessage, logLevel, type Message, Partitioners } from "kafkajs";
import { MongoClient } from "mongodb";
import { connectAsync } from "mqtt";
import { createConnection } from "mysql2/promise";
import { connect } from "nats";
import pg from "pg";
import { vi } from "vitest";
import type { Endpoint, Lab } from "./lab.ts";

export const variable = (name: string): string => process.env[`MQB_TEST_${name}`] ?? "";

export interface Database {
  readonly url: string;
  /** Returns each row as its values, separated by `|`. */
  query(sql: string): Promise<string[]>;
}

const withPath = (url: string, path: string): string => new URL(`/${path}`, url).href;
const joined = (rows: unknown[][]): string[] => rows.map((row) => row.map(String).join("|"));

export async function postgres(lab: Lab, setup: string): Promise<Database> {
  const open = async (connectionString: string) => {
    const client = new pg.Client({ connectionString, types: { getTypeParser: () => String } });
    await client.connect();
    lab.defer(() => client.end());
    return client;
  };
  const admin = await open(variable("POSTGRES_URL"));
  await admin.query(`CREATE DATABASE ${lab.name}`);
  lab.defer(() => admin.query(`DROP DATABASE ${lab.name} WITH (FORCE)`));
  const url = withPath(variable("POSTGRES_URL"), lab.name);
  const client = await open(url);
  await client.query(setup);
  return { url, query: async (text) => joined((await client.query({ text, rowMode: "array" })).rows ?? []) };
}

export async function mariadb(lab: Lab, setup: string): Promise<Database> {
  const options = { multipleStatements: true, rowsAsArray: true, dateStrings: true, supportBigNumbers: true };
  const client = await createConnection({ uri: variable("MARIADB_URL"), ...options });
  lab.defer(() => client.end());
  lab.defer(() => client.query(`DROP DATABASE ${lab.name}`));
  await client.query(`CREATE DATABASE ${lab.name}; USE ${lab.name}; ${setup}`);
  const query = async (sql: string) => {
    const [rows] = await client.query(sql);
    return Array.isArray(rows) ? joined(rows as unknown[][]) : [];
  };
  return { url: withPath(variable("MARIADB_URL"), lab.name), query };
}

export async function clickhouse(lab: Lab, ...setup: string[]) {
  const { origin: url, username, password } = new URL(variable("CLICKHOUSE_URL"));
  const query = async (body: string, database = lab.name) => {
    const headers = { "x-clickhouse-user": username, "x-clickhouse-key": password };
    const response = await fetch(`${url}/?database=${database}`, { method: "POST", headers, body });
    if (!response.ok) throw new Error(await response.text());
    return (await response.text()).replaceAll("\t", "|").split("\n").slice(0, -1);
  };
  await query(`CREATE DATABASE ${lab.name}`, "default");
  lab.defer(() => query(`DROP DATABASE ${lab.name}`, "default"));
  for (const statement of setup) await query(statement);
  const endpoint = (options: object = {}) => ({
    clickhouse: { url, username, password, database: lab.name, table: "t", compression: "none", ...options },
  });
  return { query, endpoint };
}

export async function mongodb(lab: Lab) {
  const url = `${variable("MONGODB_URL")}/?directConnection=true`;
  const client = await MongoClient.connect(url);
  lab.defer(() => client.close());
  lab.defer(() => client.db(lab.name).dropDatabase());
  const endpoint = (options: object = {}) => ({ mongodb: { url, database: lab.name, collection: "c", ...options } });
  return { collection: client.db(lab.name).collection<Record<string, unknown>>("c"), endpoint };
}

export async function rabbitmq(lab: Lab) {
  const url = variable("RABBITMQ_URL");
  const connection = await new AMQPClient(url).connect();
  const channel = await connection.channel();
  await channel.confirmSelect();
  lab.defer(() => connection.close());
  lab.defer(() => channel.queueDelete(lab.name));
  return { channel, endpoint: (options: object = {}) => ({ amqp: { url, queue: lab.name, ...options } }) };
}

export function redis(lab: Lab) {
  const url = variable("REDIS_URL");
  const client = new Redis(url);
  lab.defer(() => client.quit());
  lab.defer(() => client.del(lab.name));
  return { client, endpoint: (options: object = {}) => ({ redis_streams: { url, stream: lab.name, ...options } }) };
}

/** The stream exists if `create` is true. */
export async function nats(lab: Lab, create = true) {
  const [url, stream, subject] = [variable("NATS_URL"), lab.name, `${lab.name}.a`];
  const connection = await connect({ servers: url });
  const manager = await connection.jetstreamManager();
  lab.defer(() => connection.close());
  lab.defer(() => manager.streams.delete(stream).catch(() => {}));
  if (create) await manager.streams.add({ name: stream, subjects: [`${stream}.>`] });
  const endpoint = (options: object = {}) => ({ nats: { url, stream, subject, ...options } });
  return { manager, jetstream: connection.jetstream(), subject, endpoint };
}

/** Creates a topic with one partition and these records. */
export async function kafka(lab: Lab, messages: Message[] = [], topic = lab.name) {
  const url = variable("KAFKA_URL");
  const client = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  const admin = client.admin();
  lab.defer(() => admin.disconnect());
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }], waitForLeaders: false });
  lab.defer(() => admin.deleteTopics({ topics: [topic] }));
  // The broker serves a new partition some time after it appears in the metadata.
  await vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: 60_000 });
  const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  if (messages.length > 0) await producer.send({ topic, messages });
  await producer.disconnect();
  const first = async () => {
    const consumer = client.consumer({ groupId: `${topic}_check`, maxWaitTimeInMs: 50 });
    lab.defer(() => consumer.disconnect());
    await consumer.subscribe({ topic, fromBeginning: true });
    const records: KafkaMessage[] = [];
    await consumer.run({ eachMessage: async ({ message }) => void records.push(message) });
    await eventually(() => records.length > 0, "a record", 30_000);
    return records[0]!;
  };
  return { first, endpoint: (options: object = {}) => ({ kafka: { url, topic, ...options } }) };
}

export async function mqtt(lab: Lab) {
  const [url, login] = [
    variable("MQTT_URL"),
    { username: variable("MQTT_USERNAME"), password: variable("MQTT_PASSWORD") },
  ];
  const client = await connectAsync(url, login);
  lab.defer(() => client.endAsync());
  const received: string[] = [];
  client.on("message", (_topic, payload) => received.push(payload.toString()));
  await client.subscribeAsync(lab.name, { qos: 1 });
  const endpoint = (options: object = {}) => ({
    mqtt: { url, topic: lab.name, clean_session: true, ...login, ...options },
  });
  return { client, received, endpoint };
}

export async function httpServer(lab: Lab, respond: (request: StubRequest) => StubResponse = () => ({})) {
  const stub = await httpStub(respond);
  lab.defer(() => stub[Symbol.asyncDispose]());
  return stub;
}

/** Starts a route from an `http` input, and returns a function that posts to it. */
export async function listen(lab: Lab, output: Endpoint, middlewares: object[] = []) {
  const address = `127.0.0.1:${await freePort()}`;
  lab.start({ input: { http: { url: address, method: "POST" }, middlewares }, output });
  const isListening = () => fetch(`http://${address}`).then(Boolean, () => false);
  await eventually(isListening, "the listener", 30_000);
  return (init: RequestInit = {}, path = "/") =>
    fetch(`http://${address}${path}`, { method: "POST", body: "a", ...init });
}
