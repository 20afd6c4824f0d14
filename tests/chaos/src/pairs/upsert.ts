import { PostgresDatabase } from "../clients/postgres.ts";
import { withRecord } from "../last-values.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

/** The source of another pair, into a PostgreSQL table in which newer rows replace older ones. */
export function intoUpsert(name: string, base: Pair): Pair {
  return {
    name,
    services: [...base.services, "postgres"],
    async open(context) {
      const open = await base.open(context);
      const server = await PrivateServer.start("postgres", context);
      const database = await PostgresDatabase.on(server, context);
      const table = await database.createTable("records", "record");
      const sink = await proxyTo(server.address, context);

      return {
        ...open,
        plugins: [...open.plugins, pluginDirectory("postgres")],
        output: { sqlx: { url: database.urlVia(sink.address), table: "records", columns: "auto", key: "record" } },
        concurrency: 1,
        source: { ...open.source, append: (rows) => open.source.append(rows.map(withRecord)) },
        sink: table.sink,
        faults: { ...open.faults, sink, servers: [...open.faults.servers, server] },
        order: "last value",
        allowsDuplicates: false,
      };
    },
  };
}
