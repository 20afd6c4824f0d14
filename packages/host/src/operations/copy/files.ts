import {
  chmodSync,
  closeSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { ParsedUri } from "@mqb/config";
import type { ResolvedEndpoint, Route, RoutePlan } from "@mqb/core";
import { type Clock, isMap, sleep } from "@mqb/core/plugin";
import { statOf } from "../../configuration/protected-paths.ts";
import { hostErrors, systemReason } from "../../errors.ts";
import type { Notice } from "../../operation.ts";
import type { CopyInput } from "./input.ts";

/** The beginning of a record in the formats `normal`, `json` and `text`. */
const ENVELOPE = /^\{"message_id":"[\da-f-]{36}","payload(?:_base64)?":/;
const TABLE_TOKEN = "${metadata:mqb.change.table}";
/** The state of a folder has the column types and the positions of its earlier files. */
const FOLDER_HINT = "first delete the whole folder, including _mqb/, or write to a new folder";
const SNIFF_BYTES = 128;
const FIRST_ROW_POLL_MS = 100;

/**
 * Rejects the mistakes that bare paths invite, before anything is opened: appending to the result of an earlier copy,
 * and reading message envelopes, such as dead letters, as if they were payloads.
 * @returns The absolute path of the file that `--overwrite` replaces, if it has content.
 * @throws A `config` error.
 */
export function checkFiles(
  { source, target }: { readonly source: ParsedUri; readonly target: ParsedUri },
  plan: RoutePlan,
  { if_exists: flag, resume }: CopyInput,
  cwd: string,
): string | undefined {
  const from = pathOf(plan.input);
  const isPlain =
    source.bare && !hasParam(source, "format") && (plan.input.config as { format?: string }).format !== "normal";
  if (from !== undefined && isPlain && startsWithEnvelope(resolve(cwd, from)))
    throw hostErrors.SOURCE_HAS_ENVELOPES({ path: from });

  const to = pathOf(plan.output);
  if (flag === "overwrite" && to !== undefined && /\$\{\w+:/.test(to))
    throw hostErrors.INVALID_INPUT(
      {
        message: "--overwrite requires a target that is a single file, not a template or a folder",
      },
      { hint: "first delete the earlier files, and _mqb/ if their folder has it, or write to a new folder" },
    );
  if (to !== undefined && target.bare && flag === undefined && !plan.input.input.advances) rejectEarlierExport(to, cwd);
  if (flag === "overwrite" && plan.output.definition.commands?.withOverwrite) return undefined;
  const { requiresPositions, defersAcks } = plan.output.output ?? {};
  const isFolder = requiresPositions !== undefined || (defersAcks === true && flag === "overwrite");
  if (flag === "overwrite" && to !== undefined && isFolder)
    throw hostErrors.INVALID_INPUT({ message: `--overwrite cannot replace the folder ${to}` }, { hint: FOLDER_HINT });
  if (flag !== undefined && (to === undefined || isFolder))
    throw hostErrors.INVALID_INPUT({
      message: `--${flag} requires a target that is a single file${flag === "overwrite" ? ", a SQL table or a collection" : ""}`,
    });
  if (to === undefined || !hasContent(resolve(cwd, to))) return undefined;
  if (flag === "overwrite") return resolve(cwd, to);
  if (target.bare && flag === undefined && !resume) throw targetExists(to, plan);
  return undefined;
}

/** After an interrupted copy from a queue or an outbox, the file may hold the only copy of its messages. */
function targetExists(path: string, { input }: RoutePlan): Error {
  if (!input.input?.advances || input.input.isPipe) return hostErrors.TARGET_EXISTS({ path });

  const hint =
    "pass --append to add to it; --overwrite discards its messages, which this source does not deliver again";
  return hostErrors.TARGET_EXISTS({ path }, { hint });
}

/** A `file:` URI appends without a flag, so a dump that is repeated holds the messages of both runs. */
export function appendNotices(plan: RoutePlan, options: CopyInput, cwd: string): Notice[] {
  const to = pathOf(plan.output);
  const isIntended = options.if_exists !== undefined || options.resume || options.route_defaults;
  if (to === undefined || isIntended || !hasContent(resolve(cwd, to))) return [];
  return [
    { text: `${to} is not empty, and this copy adds to it; a restore of the file includes its earlier messages` },
  ];
}

/** One file per table would get the rows of its table a second time. */
function rejectEarlierExport(path: string, cwd: string): void {
  const [prefix, suffix] = basename(path).split(TABLE_TOKEN) as [string, string?];
  const folder = resolve(cwd, dirname(path));
  if (suffix === undefined || !statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return;
  const name = readdirSync(folder).find((one) => one.startsWith(prefix) && one.endsWith(suffix));
  if (name === undefined) return;
  const hint = "write to a new folder, or pass --append to add to the files of this one";
  throw hostErrors.TARGET_EXISTS({ path: join(dirname(path), name) }, { hint });
}

/** Whether a repetition of this copy requires `--append` to keep what the target file holds. */
export function needsAppend(target: ParsedUri, plan: RoutePlan, { if_exists: flag, resume }: CopyInput): boolean {
  if (pathOf(plan.output) === undefined || plan.output.output?.defersAcks === true) return false;
  return flag === "overwrite" || (target.bare === true && flag === undefined && !resume);
}

/**
 * Empties the file at `path` and starts `route`. The previous content is restored if the route does not start, or fails
 * before it has delivered a message, so that a source that cannot be read does not destroy the target.
 */
export async function overwriting(path: string, route: Route, clock: Clock): Promise<void> {
  const file = realpathSync(path);
  const backup = join(dirname(file), `.${basename(file)}.${process.pid}.old`);
  try {
    const { mode } = statSync(file);
    renameSync(file, backup);
    writeFileSync(file, "", { mode });
    chmodSync(file, mode);
  } catch (cause) {
    if (hasContent(backup)) renameSync(backup, file);
    throw hostErrors.CANNOT_WRITE({ path, reason: systemReason(cause) });
  }
  // The source may have consumed the rows that were written, so the backup must never replace them.
  const isUnwritten = (): boolean => route.status().accounting.delivered === 0 && !hasContent(file);
  try {
    await route.start();
  } catch (error) {
    if (isUnwritten()) renameSync(backup, file);
    else rmSync(backup);
    throw error;
  }
  const ended = new AbortController();
  void route.done.then(() => ended.abort());
  while (isUnwritten() && (await sleep(clock, FIRST_ROW_POLL_MS, ended.signal)));
  const result = isUnwritten() ? await route.done : undefined;
  if (result && (result.outcome === "failed" || result.drops.some((drop) => !drop.tolerated))) renameSync(backup, file);
  else rmSync(backup);
}

function hasParam(uri: ParsedUri, name: string): boolean {
  return uri.params.some(([key]) => key === name);
}

function pathOf({ definition, config, input }: ResolvedEndpoint): string | undefined {
  return isMap(config) ? definition.commands?.traits?.(config, input ? "input" : "output").localPath : undefined;
}

function hasContent(path: string): boolean {
  // The file endpoint reports why a path cannot be opened.
  const stats = statOf(path);
  return stats?.isFile() === true && stats.size > 0;
}

function startsWithEnvelope(path: string): boolean {
  if (!hasContent(path)) return false;
  const head = Buffer.alloc(SNIFF_BYTES);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    readSync(descriptor, head);
    return ENVELOPE.test(head.toString("latin1"));
  } catch {
    return false;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
