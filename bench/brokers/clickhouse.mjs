import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { regroup } from "../regroup.mjs";

const require = createRequire(new URL("../../plugins/clickhouse/package.json", import.meta.url));
const { createClient } = require("@clickhouse/client");
const url = process.env.MQB_TEST_CLICKHOUSE_URL ?? "http://mqb:test-password@127.0.0.1:28123";
const BATCH_SIZE = 8192;
const NEWLINE = Buffer.from("\n");

async function withClient(use) {
  const client = createClient({ url, clickhouse_settings: { output_format_json_quote_64bit_integers: 0 } });
  await use(client);
  await client.close();
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 750_000,
  async create(table) {
    const query = `CREATE TABLE ${table} (id UInt64, note String) ENGINE = MergeTree ORDER BY id`;
    await withClient((client) => client.command({ query }));
    const common = { url, table, compression: "none" };
    return { input: { clickhouse: { ...common, cursor_column: "id" } }, output: { clickhouse: common } };
  },
  remove: (table) => withClient((client) => client.command({ query: `DROP TABLE ${table} SYNC` })),
  write: (table, batches) =>
    withClient(async (client) => {
      for (const batch of regroup(batches, BATCH_SIZE)) {
        const values = Readable.from([Buffer.concat(batch.flatMap((payload) => [payload, NEWLINE]))]);
        const query = `INSERT INTO ${table} FORMAT JSONEachRow`;
        await buffer((await client.exec({ query, values, clickhouse_settings: { async_insert: 0 } })).stream);
      }
    }),
  read: (table, store) =>
    withClient(async (client) => {
      for (let last = -1; ; ) {
        const query = `SELECT * FROM ${table} WHERE id > ${last} ORDER BY id LIMIT 4096 FORMAT JSONEachRow`;
        const body = await buffer((await client.exec({ query })).stream);
        const rows = [];
        for (let start = 0; start < body.length; start += rows.at(-1).length + 1)
          rows.push(body.subarray(start, body.indexOf(NEWLINE, start)));
        if (rows.length === 0) await setTimeout(100);
        else {
          store(rows);
          last = JSON.parse(rows.at(-1).toString()).id;
        }
      }
    }),
};
