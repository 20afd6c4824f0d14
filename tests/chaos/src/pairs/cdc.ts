import { join } from "node:path";
import pg from "pg";
import { fileSink } from "../clients/file.ts";
import { hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { PostgresDatabase } from "../clients/postgres.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory, type SourceClient, type TestContext } from "./pair.ts";

/** Inserts are slower than appends to a file. */
const ROW_SCALE = 0.4;
/** Rows per transaction. A killed process reads its current transaction again. */
const ROWS_PER_TRANSACTION = 10;

export const postgresCdcToFile: Pair = {
  name: "postgres-cdc-file",
  services: ["postgres"],
  async open(context) {
    const { server, source, end, input } = await changes(context);
    const path = join(context.directory, "out.jsonl");
    return {
      plugins: [pluginDirectory("postgres")],
      input,
      output: { file: { path, format: "raw" } },
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: end,
      sink: fileSink(path),
      faults: { source, servers: [server] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

export const postgresCdcToKafka: Pair = {
  name: "postgres-cdc-kafka",
  services: ["postgres", "kafka"],
  async open(context) {
    const { server, source, end, input } = await changes(context);
    const kafka = await PrivateServer.start("kafka-spare", context);
    const topic = await KafkaTopic.create(kafka, "rows", 1, context);
    const sink = await kafkaProxy(kafka, context);
    return {
      plugins: [pluginDirectory("postgres"), pluginDirectory("kafka")],
      input,
      output: { kafka: { url: hostPort(sink.address), topic: topic.name } },
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: end,
      sink: topic.sink,
      faults: { source, sink, servers: [server, kafka] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

/** A table whose changes are captured from its first row. */
async function changes(context: TestContext): Promise<Changes> {
  const server = await PrivateServer.start("postgres", context);
  const database = await PostgresDatabase.on(server, context);
  const { source: whole } = await database.createTable("rows");
  const client = new pg.Client({ connectionString: database.url.href });
  await client.connect();
  await client.query("CREATE PUBLICATION chaos FOR TABLE rows");
  await client.query("SELECT pg_create_logical_replication_slot('chaos', 'pgoutput')");
  await client.end();
  const source = await proxyTo(server.address, context);
  const cdc = {
    url: database.urlVia(source.address),
    publication: "chaos",
    slot_name: "chaos",
    status_interval_ms: 1000,
    checkpoint_store: `file://${join(context.directory, "tables.json")}`,
  };
  const end: SourceClient = {
    async append(rows) {
      for (let at = 0; at < rows.length; at += ROWS_PER_TRANSACTION)
        await whole.append(rows.slice(at, at + ROWS_PER_TRANSACTION));
    },
  };
  return { server, source, end, input: { postgres_cdc: cdc } };
}

interface Changes {
  readonly server: PrivateServer;
  readonly source: Awaited<ReturnType<typeof proxyTo>>;
  readonly end: SourceClient;
  readonly input: object;
}
