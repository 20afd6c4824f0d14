import { type ClientContext, hasTokens } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import { groupInfo } from "./client.ts";
import { type Config, groupOf, joinsGroup, kindOf, streamOf } from "./config.ts";
import type { Client } from "./connection.ts";
import { ignore } from "./errors.ts";
import { readsFromStart } from "./position.ts";

/** The `mqb doctor` checks of an endpoint. */
export async function probe(context: ProbeContext & ClientContext<Config, Client>): Promise<ProbeResult[]> {
  const { client, config, side, target } = context;
  if (kindOf(config) !== "stream") return [];
  const stream = streamOf(config, context);
  const usesGroup = side === "input" && joinsGroup(config);
  const results = side === "output" || usesGroup ? await probeWritable(client) : [];
  if (side === "output" && hasTokens(stream)) return results;
  const length = await client.xlen(stream).catch(ignore("NOPERM"));
  const size = length === undefined ? "the user may not count the entries" : `the stream has ${length} entries`;
  results.push({ check: "exists", ok: true, detail: size, identity: target });
  if (side === "output") {
    // 0-0 is never a valid id, so this tests the permission without writing.
    await client.xadd(stream, "0-0", "probe", "").catch(ignore("ERR The ID specified"));
  } else if (!usesGroup) {
    await client.xread("COUNT", 1, "STREAMS", stream, "$");
  } else {
    const group = groupOf(config, context);
    // The source needs XPENDING, but not XINFO.
    const pending = await client.xpending(stream, group).catch(ignore("NOGROUP"));
    const info = await groupInfo(client, stream, group).catch(ignore("NOPERM"));
    const standard = readsFromStart(config) ? "at the oldest entry" : "after the newest entry";
    const start = config.start_from == null ? standard : `at ${config.start_from}`;
    const state = pending ? `has ${info?.lag ?? "?"} unread and ${pending[0]} pending entries` : `will start ${start}`;
    results.push({ check: "group", ok: true, detail: `the group "${group}" ${state}` });
  }
  return results;
}

/** Reports a read-only replica. Returns nothing if the user may not run INFO. */
export async function probeWritable(client: Client): Promise<ProbeResult[]> {
  const info = await client.info("replication").catch(ignore("NOPERM"));
  if (info === undefined) return [];
  if (!/^slave_read_only:1/m.test(info)) return [{ check: "writable", ok: true, detail: "the server accepts writes" }];
  return [
    { check: "writable", ok: false, detail: "the server is a read-only replica", hint: "connect to the primary" },
  ];
}
