import { join } from "node:path";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_SHARE, type Pair, pluginFolder } from "./pair.ts";

export const clickhouseToClickhouse: Pair = {
  name: "clickhouse-clickhouse",
  needs: ["clickhouse"],
  async open(world) {
    const server = await PrivateServer.start("clickhouse", world);
    const [source, sink] = [await proxyTo(server.address, world), await proxyTo(server.address, world)];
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
    const checkpoint = { cursor_id: "chaos", checkpoint_store: `file://${join(world.folder, "cursors.json")}` };
    return {
      plugins: [pluginFolder("clickhouse")],
      input: { clickhouse: { ...endpoint(source, "source"), cursor_column: "n", ...checkpoint } },
      output: { clickhouse: endpoint(sink, "sink") },
      concurrency: 1,
      share: BROKER_SHARE,
      source: { append: async (rows) => void (await sql("INSERT INTO source FORMAT JSONEachRow", rows.join("\n"))) },
      sink: {
        progress: () => sql("SELECT count() FROM sink").then(Number, () => -1),
        arrivals: async () => (await sql("SELECT * FROM sink FORMAT JSONEachRow")).split("\n").slice(0, -1),
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      mayDouble: true,
    };
  },
};
