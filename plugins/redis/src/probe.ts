import { type ClientContext, hasTokens } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { Redis } from "ioredis";
import { groupInfo } from "./client.ts";
import { type Config, groupOf, joinsGroup, kindOf, streamOf } from "./config.ts";
import { ignore } from "./errors.ts";

/** The `mqb doctor` checks of an endpoint. */
export async function probe(context: ProbeContext & ClientContext<Config, Redis>): Promise<ProbeResult[]> {
  const { client, config, side, target } = context;
  if (kindOf(config) !== "stream") return [];
  const stream = streamOf(config, context);
  const usesGroup = side === "input" && joinsGroup(config);
  const results = side === "output" || usesGroup ? await probeWritable(client) : [];
  if (side === "output" && hasTokens(stream)) return results;
  const length = await client.xlen(stream);
  results.push({ check: "exists", ok: true, detail: `the stream has ${length} entries`, identity: target });
  if (side === "output") {
    // 0-0 is never a valid id, so this tests the permission without writing.
    await client.xadd(stream, "0-0", "probe", "").catch(ignore("ERR The ID specified"));
  } else if (usesGroup) {
    const group = groupOf(config, context);
    const info = await groupInfo(client, stream, group);
    const standard = config.read_from_start ? "at the oldest entry" : "after the newest entry";
    const start = config.start_from == null ? standard : `at ${config.start_from}`;
    const state = info ? `has ${info.lag ?? "?"} unread and ${info.pending} pending entries` : `will start ${start}`;
    results.push({ check: "group", ok: true, detail: `the group "${group}" ${state}` });
  }
  return results;
}

/** Reports a read-only replica. Returns nothing if the user may not run INFO. */
export async function probeWritable(client: Redis): Promise<ProbeResult[]> {
  const info = await client.info("replication").catch(ignore("NOPERM"));
  if (info === undefined) return [];
  if (!/^slave_read_only:1/m.test(info)) return [{ check: "writable", ok: true, detail: "the server accepts writes" }];
  return [
    { check: "writable", ok: false, detail: "the server is a read-only replica", hint: "connect to the primary" },
  ];
}
