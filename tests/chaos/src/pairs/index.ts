import { amqpToAmqp } from "./amqp.ts";
import { sqsToSqs } from "./aws.ts";
import { postgresCdcToFile, postgresCdcToKafka } from "./cdc.ts";
import { clickhouseToClickhouse } from "./clickhouse.ts";
import { sledToSled, spoolToSpool } from "./embedded.ts";
import { fileToFile, fileToFileDedup } from "./file-to-file.ts";
import { grpcToGrpc } from "./grpc.ts";
import { httpToKafka, kafkaToHttp } from "./http.ts";
import { meilisearchToMeilisearch } from "./http-bulk.ts";
import { fileToKafka, kafkaToKafka, kafkaToKafkaTransactional } from "./kafka.ts";
import { mongodbPairs } from "./mongodb.ts";
import { mqttPairs } from "./mqtt.ts";
import { mysqlCdcToFile } from "./mysql-cdc.ts";
import { kafkaToNats, natsToFile, natsToKafka } from "./nats.ts";
import { kafkaToS3 } from "./object-store.ts";
import type { Pair } from "./pair.ts";
import { redisToRedis } from "./redis.ts";
import { fileToPostgres, postgresQueueToFile, postgresToKafka, sqliteToSqlite } from "./sql.ts";
import { intoUpsert } from "./upsert.ts";
import { fileToZeromq } from "./zeromq.ts";

export const pairs: readonly Pair[] = [
  ...[fileToFile, fileToFileDedup],
  ...[fileToKafka, kafkaToKafka, kafkaToKafkaTransactional],
  ...[kafkaToNats, natsToKafka, natsToFile],
  redisToRedis,
  kafkaToS3,
  ...[spoolToSpool, sledToSled],
  amqpToAmqp,
  sqsToSqs,
  fileToZeromq,
  clickhouseToClickhouse,
  meilisearchToMeilisearch,
  grpcToGrpc,
  ...mqttPairs,
  ...mongodbPairs,
  ...[httpToKafka, kafkaToHttp],
  ...[fileToPostgres, postgresQueueToFile, postgresToKafka, sqliteToSqlite],
  ...[postgresCdcToFile, postgresCdcToKafka, mysqlCdcToFile],
  intoUpsert("nats-upsert", natsToFile),
  intoUpsert("redis-upsert", redisToRedis),
];
