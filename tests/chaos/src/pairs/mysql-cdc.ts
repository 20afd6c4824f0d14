import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runProcess } from "@mqb/testkit";
import { fileSink } from "../clients/file.ts";
import { MariadbDatabase } from "../clients/mariadb.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory, type TestContext } from "./pair.ts";

const CLI = fileURLToPath(new URL("../../../../apps/cli/dist/mqb.cjs", import.meta.url));
/** Inserts are slower than appends to a file. */
const ROW_SCALE = 0.4;
/** Rows per transaction. A killed process reads its current transaction again. */
const ROWS_PER_TRANSACTION = 10;

export const mysqlCdcToFile: Pair = {
  name: "mysql-cdc-file",
  services: ["mariadb"],
  async open(context) {
    const server = await PrivateServer.start("mariadb", context);
    const database = await MariadbDatabase.on(server);
    const rows = await database.createTable("rows", ROWS_PER_TRANSACTION);
    const source = await proxyTo(server.address, context);
    const path = join(context.directory, "out.jsonl");
    const plugins = [pluginDirectory("mysql")];
    const input = {
      mysql_cdc: {
        url: database.urlVia(source.address),
        tables: ["rows"],
        consume: "capture_new",
        cursor_id: "chaos",
        checkpoint_store: `file://${join(context.directory, "position.json")}`,
        heartbeat_ms: 1000,
      },
    };
    const output = { file: { path, format: "raw" } };
    await initializePosition({ plugins, input, output }, context);
    return {
      plugins,
      input,
      output,
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: rows,
      sink: fileSink(path),
      faults: { source, servers: [server] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

/** Runs the route once before the first insert, because capture begins at the first start. */
async function initializePosition(
  { plugins, input, output }: { readonly plugins: readonly string[]; readonly input: object; readonly output: object },
  { directory, defer }: TestContext,
): Promise<void> {
  const config = join(directory, "begin.json");
  writeFileSync(config, JSON.stringify({ plugins, routes: { begin: { input, output } } }));
  const args = [CLI, "run", "-c", config, "--no-metrics", "--no-ui", "--drain"];
  const first = runProcess({ args, cwd: directory, env: { NO_COLOR: "1" } });
  defer(() => first.kill());
  const { code, signal } = await first.ended;
  if (code !== 0) throw new Error(`the first start ended with ${code ?? signal}: ${first.stdout}${first.stderr}`);
}
