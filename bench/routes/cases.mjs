// What routes.mjs measures.
import { fromFile, fromKafka, fromNats, fromRabbitMq, fromWebhooks } from "./sources.mjs";
import { toApi, toFile, toGzipObjects, toKafka, toParquetObjects, toRedis, toTable } from "./targets.mjs";

/**
 * @typedef {object} RouteCase
 * @property {string} title
 * @property {Function} source  See sources.mjs.
 * @property {Function} target  See targets.mjs.
 * @property {{ large: number, small?: number }} gain  For each size of event, the least speed as a multiple of the baseline's.
 * @property {{ large: number, small?: number }} count  The events of the first attempt, which take about ten seconds on two cores.
 * @property {object[]} [steps]
 * @property {(event: object) => object | undefined} [expect]  What the steps make of an event.
 * @property {boolean} [keepsLastVersion]  The target has one record for each id.
 * @property {boolean} [baselineReorders]  The baseline does not keep a key's order.
 * @property {number[]} [peerConcurrency]  The values of `concurrency` to try in mq-bridge. Default: 1 and 4.
 * @property {number} [mebibytes]  A memory limit other than the usual one.
 */

export const FILTER = "status == 'paid'";

const ifPaid = (reshape) => (event) => (event.status === "paid" ? reshape(event) : undefined);

/** @type {RouteCase[]} */
export const ROUTES = [
  {
    title: "Kafka → filter, mapping → Kafka",
    source: fromKafka,
    steps: [
      { filter: FILTER },
      { transform: { mapping: { id: "$.id", total: "$.amount", name: "$.user.name", country: "$.user.country" } } },
    ],
    expect: ifPaid(({ id, amount, user }) => ({ id, total: amount, name: user.name, country: user.country })),
    target: toKafka(),
    count: { large: 700_000, small: 2_400_000 },
    gain: { large: 1.8, small: 2.5 },
  },
  {
    title: "Kafka → filter, edit → Kafka",
    source: fromKafka,
    steps: [{ filter: FILTER }, { edit: { remove: "qty" } }],
    expect: ifPaid(({ qty: _, ...kept }) => kept),
    target: toKafka(),
    count: { large: 700_000, small: 2_400_000 },
    gain: { large: 2.6, small: 4.5 },
  },
  {
    title: "Kafka → PostgreSQL upsert",
    source: fromKafka,
    target: toTable,
    keepsLastVersion: true,
    // With 4, it takes many times as long on these repeated ids.
    peerConcurrency: [1],
    count: { large: 160_000, small: 600_000 },
    gain: { large: 1.3, small: 1.3 },
  },
  {
    title: "Kafka → HTTP, 5 ms",
    source: fromKafka,
    target: toApi,
    baselineReorders: true,
    count: { large: 70_000 },
    gain: { large: 3 },
  },
  {
    title: "64 webhook clients → Kafka",
    source: fromWebhooks,
    target: toKafka("id"),
    count: { large: 70_000 },
    gain: { large: 1.5 },
  },
  {
    title: "File → Redis stream",
    source: fromFile,
    target: toRedis,
    count: { large: 280_000, small: 800_000 },
    gain: { large: 5, small: 3 },
  },
  {
    title: "RabbitMQ → Kafka",
    source: fromRabbitMq,
    target: toKafka("id"),
    count: { large: 180_000 },
    gain: { large: 1.5 },
  },
  {
    title: "NATS → file",
    source: fromNats,
    target: toFile,
    count: { large: 400_000, small: 900_000 },
    gain: { large: 1.5, small: 1.5 },
  },
  {
    title: "Kafka → S3, gzip",
    source: fromKafka,
    target: toGzipObjects,
    count: { large: 330_000 },
    gain: { large: 1.1 },
  },
  {
    title: "Kafka → S3, Parquet",
    source: fromKafka,
    target: toParquetObjects,
    count: { large: 170_000, small: 900_000 },
    gain: { large: 3.5, small: 3 },
    mebibytes: 300,
  },
];
