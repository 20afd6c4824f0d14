import { join } from "node:path";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

export const clickhouseToClickhouse: Pair = {
  name: "clickhouse-clickhouse",
  services: ["clickhouse"],
  async open(context) {
    const server = await PrivateServer.start("clickhouse", context);
    const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
    const { origin, username, password } = new URL((await server.variables()).get("MQB_TEST_CLICKHOUSE_URL")!);
    async function sql(query: string, body = ""): Promise<string> {
      const headers = { "X-ClickHouse-User": username, "X-ClickHouse-Key": password, Connection: "close" };
      const response = await fetch(`${origin}/?${new URLSearchParams({ query })}`, { method: "POST", headers, body });
      if (!response.ok) throw new Error(await response.text());
      return response.text();
    }
    for (const table of ["source", "sink"])
      await sql(`CREATE TABLE ${table} (n UInt32, key String, text String) ENGINE = MergeTree ORDER BY n`);
    const endpoint = ({ address }: typeof source, table: string) => ({
      url: `http://${address.host}:${address.port}`,
      username,
      password,
      table,
    });
    const checkpoint = { cursor_id: "chaos", checkpoint_store: `file://${join(context.directory, "cursors.json")}` };
    return {
      plugins: [pluginDirectory("clickhouse")],
      input: { clickhouse: { ...endpoint(source, "source"), cursor_column: "n", ...checkpoint } },
      output: { clickhouse: endpoint(sink, "sink") },
      concurrency: 1,
      rowScale: BROKER_ROW_SCALE,
      source: { append: async (rows) => void (await sql("INSERT INTO source FORMAT JSONEachRow", rows.join("\n"))) },
      sink: {
        progress: () => sql("SELECT count() FROM sink").then(Number, () => -1),
        readAll: async () => (await sql("SELECT * FROM sink FORMAT JSONEachRow")).split("\n").slice(0, -1),
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};
