import { access, constants, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { ClientContext, ProbeContext, ProbeResult } from "@mqb/sdk";
import type { Config } from "./config.ts";
import { ignoreMissing } from "./errors.ts";
import { readHolder } from "./lock.ts";
import type { Spool } from "./spool.ts";

/** The `mqb doctor` checks of an endpoint. */
export async function probe(context: ProbeContext & ClientContext<Config, Spool>): Promise<ProbeResult[]> {
  const { client: spool, config, side } = context;
  const identity = `spool ${spool.root}`;
  let existing = spool.root;
  while (!(await stat(existing).catch(ignoreMissing)) && existing !== dirname(existing)) existing = dirname(existing);
  const writes = side === "output" || config.drain_on_read;
  if (writes || existing !== spool.root) await access(existing, constants.W_OK);
  if (existing !== spool.root) return [{ check: "exists", ok: true, detail: "it will be created", identity }];
  const results: ProbeResult[] = [
    { check: "exists", ok: true, detail: `the spool has ${await spool.count()} chunks`, identity },
  ];
  const file = side === "output" ? config.producer_file : config.consumer_file;
  const holder = writes && config.claim === "exclusive" ? await readHolder(spool.path(file)) : undefined;
  if (holder?.isAlive) {
    const hint = "stop that process before starting this route";
    results.push({ check: "lock", ok: false, detail: `${file} is held by ${holder.description}`, hint });
  }
  return results;
}
