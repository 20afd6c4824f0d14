import { checkHead } from "@mqb/dataset";
import { type CsvStreamHeader, readStreamHeader, SNIFF_BYTES } from "@mqb/formats";
import type { Logger } from "@mqb/sdk";
import { MAX_HEADER_BYTES, type RecordSettings } from "../config.ts";
import { fileErrors, isDirectoryError, reasonOf, systemCodeOf } from "../errors.ts";
import { close, endOfLast, fstat, open, readAt } from "../fs-calls.ts";
import { compareIdentity, type FileIdentity, identityOf } from "./identity.ts";
import { findRenamed } from "./siblings.ts";

/** The position of an earlier reader. */
export interface Resume {
  readonly offset: number;
  readonly identity: FileIdentity | undefined;
}

export type Start = { readonly at: "start" } | { readonly at: "end" } | ({ readonly at: "offset" } & Resume);

export interface OpenedFile {
  readonly fd: number;
  readonly identity: FileIdentity;
  /** The offset at which to resume, in the file or its decompressed contents. */
  readonly offset: number;
}

/**
 * Opens a regular file at its start position. If the file was truncated or replaced, a stored position is discarded
 * with a warning. A rotated file in the same directory is read to its end first.
 */
export async function openRegular(
  path: string,
  start: Start,
  settings: RecordSettings,
  log: Logger,
  draining: boolean,
): Promise<OpenedFile> {
  const fd = await openToRead(path);
  let openFd = fd;
  try {
    const stats = await fstat(fd);
    if (stats.isDirectory()) throw isDirectoryError(path);
    const size = Number(stats.size);
    await checkUnpacked(fd, path, size, settings);
    if (start.at === "start") return { fd, identity: await identityOf(fd), offset: 0 };
    if (start.at === "end") {
      // Start after the last delimiter, never within a record.
      const offset = draining ? size : ((await endOfLast(fd, settings.delimiter, 0, size)) ?? 0);
      return { fd, identity: await identityOf(fd), offset };
    }
    const comparison = start.identity ? await compareIdentity(start.identity, fd) : "same";
    // An offset in unpacked contents cannot be compared with the size.
    if (comparison === "same" && (settings.isPacked || start.offset <= size))
      return { fd, identity: await identityOf(fd), offset: start.offset };
    if (comparison === "replaced") {
      const renamed = await findRenamed(path, start.identity!);
      if (renamed !== undefined) {
        openFd = renamed;
        await close(fd);
        return { fd: renamed, identity: await identityOf(renamed), offset: start.offset };
      }
      log.warn(`${path} was replaced since its position was stored; reading it from the start`);
    } else
      log.warn(`${path} was truncated since its position was stored; reading it again from the start`, {
        size,
        offset: start.offset,
      });
    return { fd, identity: await identityOf(fd), offset: 0 };
  } catch (error) {
    await close(openFd);
    throw error;
  }
}

/** Reads the header of a CSV file that is resumed at a later offset. */
export async function headerOf(fd: number, path: string, settings: RecordSettings): Promise<CsvStreamHeader> {
  const head = await readAt(fd, 0, MAX_HEADER_BYTES);
  const header = readStreamHeader(settings.csv, settings.delimiter, head, head.length < MAX_HEADER_BYTES);
  if (header) return header;
  throw fileErrors.NOT_READABLE({ path, reason: "its CSV header does not end within the first MiB" });
}

async function openToRead(path: string): Promise<number> {
  try {
    return await open(path, "r");
  } catch (cause) {
    if (systemCodeOf(cause) === "EISDIR") throw isDirectoryError(path);
    throw fileErrors.NOT_READABLE({ path, reason: reasonOf(cause) }, { cause });
  }
}

async function checkUnpacked(fd: number, path: string, size: number, settings: RecordSettings): Promise<void> {
  if (settings.isPacked) return;
  const head = await readAt(fd, 0, SNIFF_BYTES);
  checkHead(head, size, path);
}
