import { existsSync } from "node:fs";
import { access, constants, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type ClientContext, errors, type ProbeResult } from "@mqb/sdk";
import { DATABASE_FILE, loadSqlite, rejectNativeSled } from "./client.ts";
import type { Config } from "./config.ts";

/** The `mqb doctor` checks of an endpoint. */
export async function probe({
  client: directory,
  config,
  target,
}: ClientContext<Config, string>): Promise<ProbeResult[]> {
  rejectNativeSled(directory, target);
  await loadSqlite(target);
  let existing = directory;
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  if (!(await stat(existing)).isDirectory())
    throw errors.UNAVAILABLE({ target, reason: `${existing} is not a directory` });
  await access(existing, constants.W_OK);
  const detail = existsSync(join(directory, DATABASE_FILE)) ? "the database exists" : "the database will be created";
  return [{ check: "exists", ok: true, detail, identity: `sled ${directory} ${config.tree}` }];
}
