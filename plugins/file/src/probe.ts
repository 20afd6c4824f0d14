import { constants } from "node:fs";
import { access, realpath, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { sniffCodec } from "@mqb/codecs";
import { looksSealed, SNIFF_BYTES } from "@mqb/formats";
import { isTemplate } from "@mqb/sdk";
import { type ProbeContext, type ProbeResult, templateProbe } from "@mqb/sdk/commands";
import { nearestDirectory } from "@mqb/state";
import { deletes, type FileConfig, folderModeOf, modeOf, pathOf } from "./config.ts";
import { reasonOf } from "./errors.ts";
import { readAt, statIfExists, withFile } from "./fs-calls.ts";
import { isStdout } from "./sink/stream-publisher.ts";
import { listSource } from "./source/file-list.ts";
import { isStdin } from "./source/stream-input.ts";

/** Less free space is reported as a full disk. */
const MIN_FREE_BYTES = 16 * 1024 * 1024;

type Stats = NonNullable<Awaited<ReturnType<typeof statIfExists>>>;

/** Checks the file and its directory without creating them. For a pipe, only checks that it exists. */
export async function probeFile(config: FileConfig, context: ProbeContext): Promise<ProbeResult[]> {
  if (isTemplate(config.path)) return [templateProbe("path")];
  const path = pathOf(config, context);
  if (isStdin(path) || isStdout(path)) return [passedCheck("exists", "it is a standard stream of the process")];
  let stats: Stats | undefined;
  try {
    stats = await statIfExists(path);
  } catch (error) {
    return [
      failedCheck(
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
    context.side === "input" ? await probeSource(config, path, stats) : await probeSink(config, path, stats);
  const identity = await identityOf(path, stats);
  return results.map((result, index) => (index === 0 ? { ...result, identity } : result));
}

/** Probes a directory or a pattern. Returns `undefined` for a single file. */
async function probeListing(config: FileConfig, { baseDir }: ProbeContext): Promise<ProbeResult[] | undefined> {
  try {
    const files = await listSource(config, { baseDir, drain: {} });
    if (!files) return undefined;
    if (files.length === 0 && !deletes(config))
      return [failedCheck("exists", `no files were found for ${config.path}`, "check the path")];
    const results = [passedCheck("exists", `${config.path} has ${files.length} file(s)`)];
    for (const { name } of files) {
      const result = await probePermission("readable", resolve(baseDir, name), constants.R_OK);
      if (!result.ok) return [...results, result];
    }
    return [...results, passedCheck("readable", "all of them are readable")];
  } catch (error) {
    return [failedCheck("readable", reasonOf(error), "check the permissions of its directories")];
  }
}

async function probeSource(config: FileConfig, path: string, stats: Stats | undefined): Promise<ProbeResult[]> {
  if (!stats) {
    const hint = "check the path; a route that follows the file waits for it, one that drains fails";
    return [failedCheck("exists", `there is no file ${config.path}`, hint)];
  }
  const results = [
    passedCheck(
      "exists",
      stats.isFile() ? `${config.path} has ${stats.size} bytes` : `${config.path} is a pipe or a device`,
    ),
  ];
  results.push(await probePermission("readable", path, constants.R_OK));
  if (deletes(config)) results.push(await probePermission("writable", path, constants.W_OK));
  // The position is stored in the same directory.
  if (modeOf(config) === "group_subscribe")
    results.push(await probePermission("writable", dirname(path), constants.W_OK));
  if (stats.isFile() && stats.size > 0n && !config.infer_format && results.every((result) => result.ok))
    results.push(await probeCodec(config, path, Number(stats.size)));
  return results;
}

async function probeSink(config: FileConfig, path: string, stats: Stats | undefined): Promise<ProbeResult[]> {
  const parts = folderModeOf(config) !== undefined;
  if (stats && parts !== stats.isDirectory()) {
    const problem = parts ? "not a directory for part files" : "a directory, not a file";
    return [failedCheck("exists", `${config.path} is ${problem}`, parts ? "name a directory" : "name a file")];
  }
  const directory = await nearestDirectory(parts ? path : dirname(path));
  const exists = passedCheck(
    "exists",
    stats ? `${config.path} exists` : `${config.path} is created by the first write`,
  );
  const target = stats ? path : directory;
  return [exists, await probePermission("writable", target, constants.W_OK), await probeSpace(directory)];
}

/** Checks that the file's first bytes match the configured compression and encryption. */
async function probeCodec(config: FileConfig, path: string, size: number): Promise<ProbeResult> {
  const configured = config.compression === "none" ? undefined : config.compression;
  let head: Buffer;
  try {
    head = await withFile(path, (fd) => readAt(fd, 0, SNIFF_BYTES));
  } catch (error) {
    return failedCheck("codec", `${config.path} cannot be read: ${reasonOf(error)}`, "check its permissions");
  }
  if (looksSealed(head, size)) {
    if (config.encryption != null) return passedCheck("codec", "it appears to be encrypted");
    return failedCheck("codec", "it appears to be encrypted", "set encryption with the key that it was written with");
  }
  if (config.encryption != null) return failedCheck("codec", "it does not appear to be encrypted", "remove encryption");
  const sniffed = sniffCodec(head);
  const detail = sniffed === undefined ? "it is not compressed" : `it is compressed with ${sniffed}`;
  if (sniffed === configured) return passedCheck("codec", detail);
  return failedCheck("codec", detail, `set compression: ${sniffed ?? "none"}`);
}

async function probeSpace(directory: string): Promise<ProbeResult> {
  try {
    const { bavail, bsize } = await statfs(directory);
    const free = bavail * bsize;
    const detail = `${Math.floor(free / 1024 / 1024)} MiB are free in ${directory}`;
    return free >= MIN_FREE_BYTES ? passedCheck("space", detail) : failedCheck("space", detail, "free up disk space");
  } catch (error) {
    return failedCheck(
      "space",
      `the free space of ${directory} is not known: ${reasonOf(error)}`,
      "check the file system",
    );
  }
}

async function probePermission(check: "readable" | "writable", path: string, mode: number): Promise<ProbeResult> {
  try {
    await access(path, mode);
    return passedCheck(check, `${path} is ${check}`);
  } catch (error) {
    return failedCheck(
      check,
      `${path} is not ${check}: ${reasonOf(error)}`,
      "check its permissions, and the user that runs mqb",
    );
  }
}

/** Identifies an existing file by device and inode, so that links match, and otherwise by its real path. */
async function identityOf(path: string, stats: Stats | undefined): Promise<string> {
  if (stats) return `file ${stats.dev}:${stats.ino}`;
  const directory = await nearestDirectory(dirname(path));
  const real = await realpath(directory).catch(() => directory);
  return `file ${join(real, path.slice(directory.length))}`;
}

function passedCheck(check: string, detail: string): ProbeResult {
  return { check, ok: true, detail };
}

function failedCheck(check: string, detail: string, hint: string): ProbeResult {
  return { check, ok: false, detail, hint };
}
