// What steps.mjs measures. Paths are relative to the folder of one run.
import { here } from "../paths.mjs";
import { eventsWithItems, logfmtEvents, logs, optionalFields, pythonEvents, wideRows } from "./inputs.mjs";

/**
 * @typedef {object} Job  A route, and how to check it.
 * @property {string} title
 * @property {object[]} [steps]
 * @property {object} [route]  Further options of the route.
 * @property {string[]} [plugins]  The folders in plugins/ that the library needs besides `file`.
 * @property {Stored} [from]  The form in which the route reads the input. By default, it reads the generated lines.
 * @property {Stored} [to]  By default, JSON Lines.
 * @property {(values: Iterator<object>) => number} [records]  The number of output records. By default, one for each value.
 *
 * @typedef {object} Stored  An endpoint that can be written and read back.
 * @property {string} file
 * @property {object} [options]  Those of the file endpoint.
 * @property {object[]} [steps]
 * @property {object[]} [readSteps]  Those for reading, if they differ.
 * @property {boolean} [isOpaque]  Equal records may have different bytes, so the digest is that of the records.
 *
 * @typedef {object} StepCase  A `Job` whose cost is compared with that of the plain loop.
 * @property {(size: string) => object} [input]  By default, `compactEvents`.
 * @property {{ large: number, small: number }} [target]  The highest cost, in plain loops.
 * @property {number} [mebibytes]  A memory limit other than the usual one.
 * @property {number} [share]  A slow case gets only this share of the messages.
 * @property {string} [size]  The only size that the case has.
 */

const READ = { large: 1, small: 1.4 };
const EDIT = { large: 1, small: 2 };
const RESHAPE = { large: 2, small: 4 };
const PARQUET_MEBIBYTES = 300;

const KEY = Buffer.alloc(32, "benchmark").toString("base64");
const ACCESS_PATTERN = String.raw`^(?<client>\S+) \S+ (?<user>\S+) \[(?<time>[^\]]+)\] "(?<request>[^"]*)" (?<status>\d+)`;
const SECONDS_PER_HOUR = 3600;

/** Binary payloads contain line breaks, so a longer delimiter separates them. */
const BINARY = { file: "records.bin", options: { format: "raw", delimiter: "\n-- record --\n" } };
const CSV = { file: "records.csv" };
const PARQUET = { file: "records.parquet", isOpaque: true };

/** A raw file that starts with a zstd frame is refused as a compressed file, so the cheapest codec wraps this one. */
const ZSTD_PAYLOADS = {
  ...BINARY,
  options: { ...BINARY.options, compression: "lz4" },
  steps: [{ compression: { algorithm: "zstd" } }],
  isOpaque: true,
};

const sum = (count) => (values) => values.reduce((total, value) => total + count(value), 0);
const paidOrders = sum(({ status }) => (status === "paid" ? 1 : 0));

function transforming(title, steps, target, more = {}) {
  return { title, steps, target, plugins: ["transform", "expression"], ...more };
}

function editing(kind, edit, more) {
  return transforming(`edit: ${kind}`, [{ edit }], EDIT, more);
}

function parsing(kind, parse, input, more) {
  return transforming(`parse: ${kind}`, [{ parse }], undefined, { input, share: 0.4, ...more });
}

/** The cases that write and read one form. */
function bothWays(name, stored, more = {}, writing = {}) {
  return [
    { title: `to ${name}`, to: stored, ...more, ...writing },
    { title: `from ${name}`, from: stored, ...more },
  ];
}

/**
 * @param {{ size: string, registry: string, users: string }} context  The URLs of the schema registry and of the lookup's table.
 * @returns {(Job & StepCase)[]}
 */
export function stepCases({ size, registry, users }) {
  const remove = { remove: "qty" };
  const rename = { rename: { amount: "total" } };
  const set = { set: { source: "shop", customer: "${payload:user.id}" } };
  const flatten = [{ flatten: {} }];
  const avro = {
    ...BINARY,
    steps: [{ schema_registry: { url: registry, subject: size } }],
    readSteps: [{ schema_registry: { url: registry } }],
  };

  return [
    { title: "no step" },
    {
      title: "filter",
      steps: [{ filter: "status == 'paid'" }],
      plugins: ["expression"],
      records: paidOrders,
      target: READ,
    },
    transforming("mapping", [{ transform: { mapping: { id: "id", total: "amount", name: "user.name" } } }], READ),
    {
      title: "switch",
      route: { to: { switch: { when: [{ if: "status == 'paid'", to: "records.jsonl" }], default: "null:" } } },
      plugins: ["expression"],
      records: paidOrders,
      target: READ,
    },
    {
      title: "deduplication",
      steps: [{ deduplication: { key: "id", ttl_seconds: 3600, store: "memory://" } }],
      plugins: ["dedup"],
      target: READ,
    },

    editing("remove", remove),
    editing("rename", rename),
    editing("set", set),
    editing("compute", { compute: { total: "amount * qty" } }),
    editing("hash and mask", { hash: "user.id", hash_key: KEY, mask: "user.name" }),
    editing("keep", { keep: ["id", "amount", "user"] }),
    editing("items[*]", { mask: "items[*].sku" }, { input: eventsWithItems }),
    editing("remove, Python's JSON", remove, { input: pythonEvents }),
    transforming(
      "four edits",
      [{ edit: set }, { edit: { compute: { gross: "amount * qty" } } }, { edit: rename }, { edit: remove }],
      { large: 2, small: 5 },
    ),

    transforming("flatten", flatten, RESHAPE),
    transforming("flatten, Python's JSON", flatten, RESHAPE, { input: pythonEvents }),
    transforming("merge", [{ transform: { expression: "merge([$root, {total: amount * qty}])" } }], RESHAPE),
    transforming("split", [{ split: { path: "items" } }], RESHAPE, {
      input: eventsWithItems,
      records: sum(({ items }) => items.length),
    }),
    {
      title: "aggregate",
      steps: [
        {
          aggregate: {
            key: ["user.id"],
            into: "totals",
            fields: { orders: "count", spent: "sum(amount)" },
            consistency: "single_writer",
          },
        },
      ],
      plugins: ["aggregate"],
      target: RESHAPE,
    },
    ...bothWays("Avro", avro, { plugins: ["schema-registry"], target: RESHAPE, share: 0.6 }),
    {
      title: "lookup from its cache",
      steps: [
        {
          lookup: {
            from: { uri: users, lookup_query: "SELECT tier, since FROM users WHERE id = ${payload:user.id}" },
            into: "customer",
            cache: { key: "${payload:user.id}" },
          },
        },
      ],
      plugins: ["lookup", "sqlite"],
      target: EDIT,
    },
    { title: "handler", route: { handler: here("steps/handler.mjs") }, target: { large: 1.8, small: 3 } },
    {
      title: "window",
      // The id serves as a Unix time, because small events have no other.
      steps: [
        {
          window: {
            every: "1h",
            time: "id",
            key: "user.country",
            fields: { orders: "count", spent: "sum(amount)" },
            store: "memory:",
          },
        },
      ],
      route: { dead_letter: "late.jsonl" },
      plugins: ["window", "sqlite"],
      records: (values) =>
        new Set(values.map(({ id, user }) => `${Math.floor(id / SECONDS_PER_HOUR)} ${user.country}`)).size,
    },

    parsing("logfmt", "logfmt", logfmtEvents),
    parsing("access log", "combined", () => logs("combined"), { size: "small" }),
    parsing("access log, by a pattern", { pattern: ACCESS_PATTERN }, () => logs("combined"), { size: "small" }),
    parsing("syslog", { format: "syslog", timezone: "UTC", year: 2026 }, () => logs("syslog"), { size: "small" }),

    ...bothWays("zstd payloads", ZSTD_PAYLOADS, { plugins: ["compression"], share: 0.2 }),
    ...bothWays(
      "encrypted payloads",
      { ...BINARY, steps: [{ encryption: { key: KEY } }], isOpaque: true },
      { plugins: ["encryption"], share: 0.3 },
    ),

    ...bothWays("CSV", CSV, { share: 0.6 }),
    ...bothWays("Parquet", PARQUET, { mebibytes: PARQUET_MEBIBYTES }, { target: { large: 2.5, small: 3 } }),
    ...bothWays("a JSON array", { file: "records.json", options: { format: "json_array" } }),
    ...bothWays("envelopes", { file: "records.env", options: { format: "json" }, isOpaque: true }, { share: 0.6 }),
    ...bothWays("a gzip file", { file: "records.jsonl.gz", isOpaque: true }, { share: 0.6 }),
  ];
}

/**
 * Jobs that run on two shapes of rows. A row of `shape` may cost at most `limit` times as much as one of `base`.
 * @returns {(Job & { base: Shape, shape: Shape, limit: number, database?: string, key?: string, mebibytes?: number })[]}
 *
 * @typedef {{ input: object, count: number }} Shape
 */
export function shapeCases() {
  const tableJobs = ["SQLite", "PostgreSQL"].flatMap((database) => [
    { title: `${database} insert`, database },
    { title: `${database} upsert`, database, key: "id" },
  ]);
  const sparse = tableJobs.flatMap((job) =>
    [20_000, 80_000].map((count) => ({
      ...job,
      title: `sparse ÷ nulls, ${count.toLocaleString("en")} rows: ${job.title}`,
      plugins: [job.database === "SQLite" ? "sqlite" : "postgres"],
      base: { input: optionalFields(null), count },
      shape: { input: optionalFields(undefined), count },
      limit: 1.5,
    })),
  );

  // Every width has the same number of values, so that the narrow rows also take long enough to measure.
  const withColumns = (columns) => ({ input: wideRows(columns), count: 6_000_000 / columns });
  const fileJobs = [
    ...bothWays("Parquet", PARQUET, { mebibytes: PARQUET_MEBIBYTES }),
    ...bothWays("CSV", CSV),
    transforming("edit", [{ edit: { remove: "field_0001", set: { source: "shop" } } }]),
  ];
  const wide = fileJobs.flatMap((job) =>
    [20, 200].map((columns) => ({
      ...job,
      title: `wide, ${10 * columns} ÷ ${columns} columns: ${job.title}`,
      base: withColumns(columns),
      shape: withColumns(10 * columns),
      limit: 12,
    })),
  );

  return [...sparse, ...wide];
}
