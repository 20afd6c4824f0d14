import { consumeOf } from "@mqb/cdc";
import { type BacklogProbe, backlogProbe, type OpenContext } from "@mqb/sdk";
import type { MysqlPool } from "../client/pool.ts";
import { target } from "../client/url.ts";
import { bytesAfter, parsePosition } from "./binlog-position.ts";
import type { CdcConfig } from "./config.ts";
import { checkpointCdc } from "./checkpoint.ts";
import { connectCdc } from "./resources.ts";
import { logFiles, withSession } from "./server.ts";

/** Measures the log after the stored position. The server retains nothing for a reader. */
export function openBacklog(config: CdcConfig, context: OpenContext): BacklogProbe | undefined {
  if (consumeOf(config) === "snapshot") return undefined;
  return backlogProbe<CdcConfig, MysqlPool>(
    {
      name: "mysql_cdc",
      target: ({ url }) => target(url),
      client: { connect: connectCdc, close: (pool) => pool.close() },
      source: { checkpoint: checkpointCdc },
      async backlog({ position, connect, signal }) {
        const stored = parsePosition((await position()) ?? "");
        if (!stored) return undefined;
        const files = await withSession((await connect()).client, logFiles, signal);
        return { bytes: bytesAfter(files, stored.position) };
      },
    },
    config,
    context,
  );
}
