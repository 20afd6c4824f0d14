import { join } from "node:path";
import { fileSink, fileSource, positionedInput } from "../clients/file.ts";
import { hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { PostgresDatabase } from "../clients/postgres.ts";
import { sqliteRecords } from "../clients/sqlite.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { competingConsumers } from "./competing-consumers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

/** Inserts are slower than appends to a file. */
const ROW_SCALE = 0.4;

/** The upsert makes redeliveries idempotent. */
export const fileToPostgres: Pair = {
  name: "file-postgres",
  services: ["postgres"],
  async open(context) {
    const server = await PrivateServer.start("postgres", context);
    const database = await PostgresDatabase.on(server, context);
    const { sink: end } = await database.createTable("rows");
    const sink = await proxyTo(server.address, context);
    const input = join(context.directory, "in.jsonl");
    return {
      plugins: [pluginDirectory("postgres")],
      input: positionedInput(input),
      output: { sqlx: { url: database.urlVia(sink.address), table: "rows", columns: "auto", key: "n" } },
      concurrency: 2,
      rowScale: ROW_SCALE,
      source: fileSource(input),
      sink: end,
      faults: { sink, servers: [server] },
      order: "none",
      allowsDuplicates: false,
    };
  },
};

/** Four processes consume one table, and all of them are killed intermittently. */
export const postgresQueueToFile: Pair = {
  name: "postgres-queue-file",
  services: ["postgres"],
  async open(context) {
    const server = await PrivateServer.start("postgres", context);
    const database = await PostgresDatabase.on(server, context);
    const queue = await database.queue("jobs");
    const source = await proxyTo(server.address, context);
    const output = { file: { path: join(context.directory, "out.jsonl"), format: "raw" } };
    const input = { sqlx: { url: database.urlVia(source.address), table: "jobs", delete_after_read: true } };
    const plugins = [pluginDirectory("postgres")];
    const others = competingConsumers({ count: 3, plugins, input, output }, context);
    return {
      plugins,
      input,
      output,
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: {
        append: async (rows) => {
          await others.restartNext();
          await queue.append(rows);
        },
        isEmpty: queue.isEmpty!,
      },
      sink: fileSink(output.file.path),
      faults: { source, servers: [server] },
      order: "none",
      allowsDuplicates: true,
      externalDuplicates: () => others.maxDuplicates(),
    };
  },
};

export const postgresToKafka: Pair = {
  name: "postgres-kafka",
  services: ["postgres", "kafka"],
  async open(context) {
    const [postgres, kafka] = [
      await PrivateServer.start("postgres", context),
      await PrivateServer.start("kafka-spare", context),
    ];
    const database = await PostgresDatabase.on(postgres, context);
    const { source: end } = await database.createTable("rows");
    const topic = await KafkaTopic.create(kafka, "rows", 1, context);
    const [source, sink] = [await proxyTo(postgres.address, context), await kafkaProxy(kafka, context)];
    const url = database.urlVia(source.address);
    return {
      plugins: [pluginDirectory("postgres"), pluginDirectory("kafka")],
      input: { sqlx: { url, table: "rows", cursor_column: "n", cursor_id: "chaos", cursor_safety: "snapshot" } },
      output: { kafka: { url: hostPort(sink.address), topic: topic.name } },
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: end,
      sink: topic.sink,
      faults: { source, sink, servers: [postgres, kafka] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

/** The checkpoint is in the source database, and the sink stores each row once. */
export const sqliteToSqlite: Pair = {
  name: "sqlite-sqlite",
  services: [],
  async open(context) {
    const [from, to] = [join(context.directory, "from.db"), join(context.directory, "to.db")];
    const { source } = await sqliteRecords(from);
    const { sink } = await sqliteRecords(to);
    return {
      plugins: [pluginDirectory("sqlite")],
      input: { sqlx: { url: `sqlite://${from}`, table: "rows", cursor_column: "n", cursor_id: "chaos" } },
      output: { sqlx: { url: `sqlite://${to}`, table: "rows", columns: "auto", key: "n" } },
      concurrency: 2,
      rowScale: ROW_SCALE,
      source,
      sink,
      faults: { servers: [] },
      order: "none",
      allowsDuplicates: false,
    };
  },
};
