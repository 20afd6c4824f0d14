import { constants } from "node:fs";
import { access, realpath, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { sniffCodec } from "@mqb/codecs";
import type { ProbeContext, ProbeResult } from "@mqb/core/plugin";
import { looksSealed, SNIFF_BYTES } from "@mqb/formats";
import { isTemplate, templateProbe } from "@mqb/sdk";
import { deletes, type FileConfig, modeOf, pathOf, writesParts } from "./config.ts";
import { reasonOf } from "./errors.ts";
import { close, open, readAt, statIfExists } from "./fs-calls.ts";
import { isStdout } from "./sink/stream-publisher.ts";
import { listFiles } from "./source/file-list.ts";
import { isStdin } from "./source/stream-input.ts";

/** Less free space is reported as a full disk. */
const MIN_FREE_BYTES = 16 * 1024 * 1024;

type Found = NonNullable<Awaited<ReturnType<typeof statIfExists>>>;

/** Checks the file and its directory without creating them. For a pipe, only checks that it exists. */
export async function probeFile(config: FileConfig, context: ProbeContext): Promise<ProbeResult[]> {
  if (isTemplate(config.path)) return [templateProbe("path")];
  const path = pathOf(config, context);
  if (isStdin(path) || isStdout(path)) return [passing("exists", "it is a standard stream of the process")];
  let found: Found | undefined;
  try {
    found = await statIfExists(path);
  } catch (error) {
    return [
      failing(
        "exists",
        `${config.path} cannot be accessed: ${reasonOf(error)}`,
        "check the permissions of its directories",
      ),
    ];
  }
  context.signal.throwIfAborted();
  const listing = context.side === "input" ? await probeListing(config, context) : undefined;
  if (listing) return listing;
  const results =
    context.side === "input" ? await probeSource(config, path, found) : await probeSink(config, path, found);
  const identity = await identityOf(path, found);
  return results.map((finding, index) => (index === 0 ? { ...finding, identity } : finding));
}

/** Probes a directory or a pattern. Returns `undefined` for a single file. */
async function probeListing(config: FileConfig, { baseDir }: ProbeContext): Promise<ProbeResult[] | undefined> {
  try {
    const files = await listFiles(config, { baseDir, draining: true });
    if (!files) return undefined;
    if (files.length === 0) return [failing("exists", `no files were found for ${config.path}`, "check the path")];
    const results = [passing("exists", `${config.path} has ${files.length} file(s)`)];
    for (const { path } of files) {
      const result = await permission("readable", resolve(baseDir, path), constants.R_OK);
      if (!result.ok) return [...results, result];
    }
    return [...results, passing("readable", "all of them are readable")];
  } catch (error) {
    return [failing("readable", reasonOf(error), "check the permissions of its directories")];
  }
}

async function probeSource(config: FileConfig, path: string, found: Found | undefined): Promise<ProbeResult[]> {
  if (!found) {
    const hint = "check the path; a route that follows the file waits for it, one that drains fails";
    return [failing("exists", `there is no file ${config.path}`, hint)];
  }
  const results = [
    passing(
      "exists",
      found.isFile() ? `${config.path} has ${found.size} bytes` : `${config.path} is a pipe or a device`,
    ),
  ];
  results.push(await permission("readable", path, constants.R_OK));
  if (deletes(config)) results.push(await permission("writable", path, constants.W_OK));
  // The position is stored in the same directory.
  if (modeOf(config) === "group_subscribe") results.push(await permission("writable", dirname(path), constants.W_OK));
  if (found.isFile() && found.size > 0n && !config.infer_format && results.every((one) => one.ok))
    results.push(await codec(config, path, Number(found.size)));
  return results;
}

async function probeSink(config: FileConfig, path: string, found: Found | undefined): Promise<ProbeResult[]> {
  const parts = writesParts(config);
  if (found && parts !== found.isDirectory()) {
    const what = parts ? "no directory for part files" : "a directory, not a file";
    return [failing("exists", `${config.path} is ${what}`, parts ? "name a directory" : "name a file")];
  }
  const folder = await nearestDirectory(parts ? path : dirname(path));
  const exists = passing("exists", found ? `${config.path} exists` : `${config.path} is created by the first write`);
  const target = found ? path : folder;
  return [exists, await permission("writable", target, constants.W_OK), await space(folder)];
}

/** Checks that the file's first bytes match the configured compression and encryption. */
async function codec(config: FileConfig, path: string, size: number): Promise<ProbeResult> {
  const wanted = config.compression === "none" ? undefined : config.compression;
  let head: Buffer;
  try {
    const fd = await open(path, "r");
    try {
      head = await readAt(fd, 0, SNIFF_BYTES);
    } finally {
      await close(fd);
    }
  } catch (error) {
    return failing("codec", `${config.path} cannot be read: ${reasonOf(error)}`, "check its permissions");
  }
  if (looksSealed(head, size)) {
    if (config.encryption != null) return passing("codec", "it begins like an encrypted file");
    return failing("codec", "it begins like an encrypted file", "set encryption with the key that it was written with");
  }
  if (config.encryption != null)
    return failing("codec", "it does not begin like an encrypted file", "remove encryption");
  const sniffed = sniffCodec(head);
  if (sniffed === wanted)
    return passing("codec", sniffed === undefined ? "it is not compressed" : `it begins like ${sniffed}`);
  const detail = `it begins ${sniffed === undefined ? "like no compressed file" : `like ${sniffed}`}`;
  return failing("codec", detail, `set compression: ${sniffed ?? "none"}`);
}

async function space(folder: string): Promise<ProbeResult> {
  try {
    const { bavail, bsize } = await statfs(folder);
    const free = bavail * bsize;
    const detail = `${Math.floor(free / 1024 / 1024)} MiB are free in ${folder}`;
    return free >= MIN_FREE_BYTES ? passing("space", detail) : failing("space", detail, "free up disk space");
  } catch (error) {
    return failing("space", `the free space of ${folder} is not known: ${reasonOf(error)}`, "check the file system");
  }
}

async function permission(check: "readable" | "writable", path: string, mode: number): Promise<ProbeResult> {
  try {
    await access(path, mode);
    return passing(check, `${path} is ${check}`);
  } catch (error) {
    return failing(
      check,
      `${path} is not ${check}: ${reasonOf(error)}`,
      "check its permissions, and the user that runs mqb",
    );
  }
}

/** Returns the nearest existing ancestor directory; the sink creates the rest. */
async function nearestDirectory(folder: string): Promise<string> {
  for (let at = folder; ; at = dirname(at)) {
    const found = await statIfExists(at).catch(() => undefined);
    if (found || at === dirname(at)) return at;
  }
}

/** Identifies an existing file by device and inode, so that links match, and otherwise by its real path. */
async function identityOf(path: string, found: Found | undefined): Promise<string> {
  if (found) return `file ${found.dev}:${found.ino}`;
  const folder = await nearestDirectory(dirname(path));
  const real = await realpath(folder).catch(() => folder);
  return `file ${join(real, path.slice(folder.length))}`;
}

function passing(check: string, detail: string): ProbeResult {
  return { check, ok: true, detail };
}

function failing(check: string, detail: string, hint: string): ProbeResult {
  return { check, ok: false, detail, hint };
}
