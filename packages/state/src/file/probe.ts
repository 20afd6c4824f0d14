import { constants } from "node:fs";
import { access, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { describeError, isMqbError } from "@mqb/core/plugin";
import type { ProbeResult } from "@mqb/sdk/commands";
import { StateFileReader } from "./reader.ts";

/** Inspects the state file and its directory without creating either. */
export async function probeStore(path: string): Promise<ProbeResult[]> {
  const directory = await nearestDirectory(dirname(path));
  // Every write creates the lock, so the directory must be writable.
  return [await probeContents(path), await probeWritable(directory)];
}

async function probeContents(path: string): Promise<ProbeResult> {
  try {
    await access(path);
    const { size } = await new StateFileReader(path).read((content) =>
      content.type === "log" ? content.log : content.entries,
    );
    return { check: "exists", ok: true, detail: `${path} holds ${size} entries` };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT")
      return { check: "exists", ok: true, detail: `${path} is created by the first write` };
    return {
      check: "exists",
      ok: false,
      detail: describeError(error),
      hint: (isMqbError(error) && error.hint) || "use another file, or move this one away",
    };
  }
}

async function probeWritable(directory: string): Promise<ProbeResult> {
  try {
    await access(directory, constants.W_OK);
    return { check: "writable", ok: true, detail: `${directory} is writable` };
  } catch (error) {
    const detail = `${directory} is not writable: ${describeError(error)}`;
    return { check: "writable", ok: false, detail, hint: "check its permissions and the user that runs mqb" };
  }
}

/** Returns `directory` if it exists, otherwise its nearest existing ancestor. */
export async function nearestDirectory(directory: string): Promise<string> {
  for (let at = directory; ; at = dirname(at)) {
    if (at === dirname(at) || (await stat(at).catch(() => undefined))) return at;
  }
}
