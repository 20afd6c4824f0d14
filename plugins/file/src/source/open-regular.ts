import { checkHead } from "@mqb/dataset";
import { type CsvStreamHeader, readStreamHeader, SNIFF_BYTES } from "@mqb/formats";
import type { Logger } from "@mqb/sdk";
import { MAX_HEADER_BYTES, type RecordSettings } from "../config.ts";
import { fileErrors, isDirectoryError, reasonOf, systemCodeOf } from "../errors.ts";
import { close, endOfLast, fstat, open, readAt } from "../fs-calls.ts";
import { compareIdentity, identityOf } from "./identity.ts";
import type { StoredPosition } from "./offset-file.ts";
import { type LogPart, lossNotice, RotatedLog } from "./rotated-log.ts";

export type Start = { readonly at: "start" } | { readonly at: "end" } | ({ readonly at: "offset" } & StoredPosition);

/**
 * Opens a regular file at its start position, or the rotated file to which a stored position now belongs. If there is none, the
 * position of a truncated or replaced file is discarded with a warning, unless unread records were seen.
 * In a packed file, the offset counts unpacked bytes.
 */
export async function openRegular(
  path: string,
  start: Start,
  settings: RecordSettings,
  log: Logger,
  draining: boolean,
): Promise<LogPart> {
  const fd = await openToRead(path);
  let openFd = fd;
  try {
    const stats = await fstat(fd);
    if (stats.isDirectory()) throw isDirectoryError(path);
    const size = Number(stats.size);
    await checkUnpacked(fd, path, size, settings);

    const rotated = new RotatedLog(path, log);
    if (start.at === "start") return { fd, identity: await rotated.identify(fd), offset: 0 };
    if (start.at === "end") {
      // Start after the last delimiter, never within a record.
      const offset = draining ? size : ((await endOfLast(fd, settings.delimiter, 0, size)) ?? 0);
      return { fd, identity: await rotated.identify(fd), offset };
    }

    const { identity: known, offset } = start;
    // Before the comparison, so that a later truncation shows as a change of this identity.
    const identity = await identityOf(fd, known);
    const comparison = known ? await compareIdentity(known, fd) : "same";
    // An offset in unpacked contents cannot be compared with the size.
    if (comparison === "same" && !start.isRewritten && (settings.isPacked || offset <= size)) {
      if (!known) return { fd, identity: await rotated.identify(fd), offset };

      if (!(await rotated.hasStartedOver(known, fd)))
        return { fd, identity, offset: await startOfRecord({ fd, offset }, path, settings, log) };
    }

    const part = known && (await rotated.resume(known, offset, (known.seenUntil ?? 0) > offset));
    if (part) {
      openFd = part.fd;
      await close(fd);
      // Lines that were written between the copy and the truncation may have been read, but are not in the copy.
      const end = settings.isPacked ? Infinity : Number((await fstat(part.fd)).size);
      const resumed = { ...part, offset: Math.min(part.offset, end) };
      return { ...resumed, offset: await startOfRecord(resumed, path, settings, log) };
    }

    let change = comparison === "replaced" ? "replaced" : "truncated";
    if (start.isRewritten) change = "rewritten";
    log.warn(
      `${path} was ${change} since its position was stored; reading it again from the start; ${lossNotice(offset)}`,
    );
    return { fd, identity: await rotated.identify(fd), offset: 0 };
  } catch (error) {
    await close(openFd);
    throw error;
  }
}

/**
 * A drain or a rotation delivers a last record that has no delimiter. If its writer has continued it since, this returns its
 * start, so that it is delivered as a whole instead of in two halves. Otherwise it returns `offset`.
 */
export async function startOfRecord(
  { fd, offset }: Pick<LogPart, "fd" | "offset">,
  path: string,
  { delimiter, format, isPacked }: RecordSettings,
  log: Logger,
): Promise<number> {
  if (offset === 0 || isPacked || format === "json_array") return offset;

  const from = Math.max(0, offset - delimiter.length);
  const around = await readAt(fd, from, offset - from + delimiter.length);
  const isAtBoundary = around.includes(delimiter) || around.includes("\r");
  if (isAtBoundary || from + around.length <= offset) return offset;

  log.warn(`${path}: the last line was continued after its delivery, and is delivered again in full`);
  return (await endOfLast(fd, delimiter, 0, offset)) ?? 0;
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
