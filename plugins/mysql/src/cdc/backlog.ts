import { CONFIRMED, consumeOf } from "@mqb/cdc";
import type { OpenContext } from "@mqb/sdk";
import { type BacklogProbe, backlogProbe } from "@mqb/sdk/unstable";
import type { MysqlPool } from "../client/pool.ts";
import { target } from "../client/url.ts";
import { bytesAfter, parsePosition } from "./binlog-position.ts";
import type { CdcConfig } from "./config.ts";
import { checkpointCdc } from "./checkpoint.ts";
import { connectCdc } from "./resources.ts";
import { logFiles, withSession } from "./server.ts";

/** Measures the log after the confirmed position. The server retains nothing for a reader. */
export function openBacklog(config: CdcConfig, context: OpenContext): BacklogProbe | undefined {
  if (consumeOf(config) === "snapshot") return undefined;
  return backlogProbe<CdcConfig, MysqlPool>(
    {
      name: "mysql_cdc",
      target: ({ url }) => target(url),
      client: { connect: connectCdc, close: (pool) => pool.close() },
      source: { checkpoint: checkpointCdc },
      async backlog({ position, connect, session, signal }) {
        // A mirror stores its position in the target, which may be down.
        const confirmed = session.get(CONFIRMED) ?? parsePosition((await position()) ?? "")?.position;
        if (confirmed === undefined) return undefined;
        const files = await withSession((await connect()).client, logFiles, signal);
        return { bytes: bytesAfter(files, confirmed) };
      },
    },
    config,
    context,
  );
}
