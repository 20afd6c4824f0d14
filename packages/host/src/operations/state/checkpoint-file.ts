import { existsSync } from "node:fs";
import { readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { describeError, systemClock, tryParseJson } from "@mqb/core/plugin";
import { checkStateFileFormat, fileStore, isStateLog, repairStateLog, type StateReport } from "@mqb/state";
import { hostErrors } from "../../errors.ts";

/** The file store starts a document with one of these. */
const FIRST_ENTRY = '{\n  "';
const EMPTY = "{}";

export async function checkCheckpointFile(path: string): Promise<StateReport> {
  if (!existsSync(path)) return { state: "absent", details: [] };
  const results = await fileStore.commands!.probe!(path, { baseDir: "/", clock: systemClock });
  const { ok, detail } = results.find(({ check }) => check === "exists")!;
  if (ok) return { state: "intact", details: [detail] };

  // The file of a newer release is not damaged.
  const text = await readFile(path, "utf8").catch(() => "");
  if (text.startsWith("{")) checkStateFileFormat(text, path);
  return { state: "damaged", details: [detail] };
}

/**
 * Renames a damaged file and writes its complete entries to a new one.
 * @throws A `config` error if the file may be something other than a checkpoint file.
 */
export async function repairCheckpointFile(path: string): Promise<StateReport> {
  const report = await checkCheckpointFile(path);
  if (report.state !== "damaged") return report;
  const reject = (reason: string): Error => hostErrors.INVALID_INPUT({ message: `${path} was not changed: ${reason}` });
  const text = await readFile(path, "utf8").catch((error: unknown) => {
    throw reject(`it cannot be read (${describeError(error)})`);
  });
  if (isStateLog(text)) {
    const { kept, lost } = await repairStateLog(path);
    return { state: "repaired", details: [...report.details, `kept as ${kept}; dropped ${lost} unreadable bytes`] };
  }

  const foreign = describeForeignContent(text);
  if (foreign !== undefined) throw reject(`it is not a checkpoint file, but contains ${foreign}`);
  checkStateFileFormat(text, path);

  let backup = `${path}.damaged`;
  for (let n = 1; existsSync(backup); n++) backup = `${path}.damaged-${n}`;
  const { mode } = await stat(path);
  await rename(path, backup);
  const count = await writeEntries(path, completeEntries(text), mode);
  const summary = `moved to ${backup}; recovered ${count} ${count === 1 ? "entry" : "entries"}`;
  return { state: "repaired", details: [...report.details, summary] };
}

/** @returns The number of entries written, which is 0 if they do not form a valid document. */
async function writeEntries(path: string, entries: readonly string[], mode: number): Promise<number> {
  if (entries.length === 0) return 0;
  await writeFile(path, `{\n${entries.join(",\n")}\n}`, { flag: "wx", mode });
  if ((await checkCheckpointFile(path)).state === "intact") return entries.length;
  await rm(path);
  return 0;
}

/** Describes content that a crash cannot have produced. A crash leaves a prefix of the document, zeros, or both. */
export function describeForeignContent(text: string): string | undefined {
  const content = trimPadding(text);
  if (content === "") return undefined;
  if (tryParseJson(text) !== undefined) return "valid JSON of another shape";
  const [firstLine = ""] = content.split("\n", 1);
  if (firstLine.length < content.length && tryParseJson(firstLine) !== undefined) return "JSON lines";
  // The store indents every closing brace but the last.
  if (/\n\}\s*[^\s\0]/.test(content)) return "several JSON documents";
  const isPrefix = content.startsWith(FIRST_ENTRY) || FIRST_ENTRY.startsWith(content) || content === EMPTY;
  return isPrefix ? undefined : "unrecognized data";
}

/** The store writes one entry per line. */
export function completeEntries(text: string): string[] {
  return text.split("\n").flatMap((line) => {
    const entry = trimPadding(line).replace(/,$/, "");
    return /^\s*"/.test(entry) && tryParseJson(`{${entry}}`) !== undefined ? [entry] : [];
  });
}

function trimPadding(text: string): string {
  let end = text.length;
  while (end > 0 && /[\0\s]/.test(text[end - 1]!)) end--;
  return text.slice(0, end);
}
