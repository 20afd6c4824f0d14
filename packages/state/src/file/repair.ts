import { readFile, realpath } from "node:fs/promises";
import { storeErrors } from "@mqb/sdk/unstable";
import { stateErrors } from "../errors.ts";
import { acquireFileLock } from "../lock.ts";
import { scanFrames } from "../log/scan.ts";
import { keepDamaged, writeLog } from "../log/write.ts";
import { formatHeader, HEADER_SIZE, newLogId, parseHeader, saltOf } from "./log-header.ts";
import { sealRecords } from "./record.ts";
import { LOCK_WAIT_MS } from "./store.ts";

/**
 * Replaces a state log with its valid frames. A key whose last write is lost gets its previous value.
 * @returns The path of the original and the number of dropped bytes.
 * @throws One of `storeErrors` if the header is damaged, or was written by a newer release.
 */
export async function repairStateLog(configuredPath: string): Promise<{ kept: string; lost: number }> {
  const path = await realpath(configuredPath);
  const lock = await acquireFileLock(path, LOCK_WAIT_MS);
  if ("holder" in lock) throw stateErrors.LOCKED({ path, holder: lock.holder });
  try {
    const bytes = await readFile(path);
    const old = parseHeader(bytes, path);
    if (!old) throw storeErrors.HEADER_LOST({ store: `the state file ${path}` });

    // A new id makes running processes read the file again.
    const id = newLogId();
    const { frames: ranges } = scanFrames(bytes, HEADER_SIZE, saltOf(old.id));
    const frames = Buffer.concat(ranges.map(({ from, to }) => sealRecords(bytes.subarray(from, to), saltOf(id))));
    const kept = await keepDamaged(path);
    const header = (createdSize: number): Buffer => formatHeader({ id, createdSize });
    await writeLog(path, { headerSize: HEADER_SIZE, header, frames: [frames] });
    return { kept, lost: Math.max(bytes.length, old.createdSize) - HEADER_SIZE - frames.length };
  } finally {
    await lock.release();
  }
}
