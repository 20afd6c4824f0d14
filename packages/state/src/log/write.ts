import { constants, existsSync } from "node:fs";
import { copyFile, type FileHandle, link } from "node:fs/promises";
import { type ReplaceOptions, replaceFileWith } from "../file/replace.ts";

/**
 * Appends frames at `end`, which is the end of the last valid frame. A failed append is removed again.
 * @param syncs Whether to wait until the frames are on disk.
 */
export async function appendFrames(
  file: FileHandle,
  frames: readonly Buffer[],
  end: number,
  syncs = false,
): Promise<void> {
  try {
    await writeAll(file, frames, end);
    if (syncs) await file.datasync();
  } catch (error) {
    await file.truncate(end).catch(() => {});
    throw error;
  }
}

export interface LogContent {
  readonly headerSize: number;
  /** Called last, with the size of the whole file. */
  header(size: number): Buffer;
  readonly frames: Iterable<Buffer> | AsyncIterable<Buffer>;
}

/** Creates, compacts or repairs a log. A crash leaves either the previous file or the complete new one. */
export function writeLog(path: string, content: LogContent, options?: ReplaceOptions): Promise<void> {
  const fill = async (file: FileHandle): Promise<void> => {
    let size = content.headerSize;
    for await (const frame of content.frames) {
      await writeAll(file, [frame], size);
      size += frame.length;
    }
    await writeAll(file, [content.header(size)], 0);
  };
  return replaceFileWith(path, fill, options);
}

/** Keeps a file as `NAME.damaged` before its repair, and returns that path. The file itself stays in place. */
export async function keepDamaged(path: string): Promise<string> {
  let kept = `${path}.damaged`;
  for (let n = 1; existsSync(kept); n++) kept = `${path}.damaged-${n}`;
  await link(path, kept).catch(() => copyFile(path, kept, constants.COPYFILE_EXCL));
  return kept;
}

/** Writes all buffers at a position, continuing after short writes. */
async function writeAll(file: FileHandle, buffers: readonly Buffer[], position: number): Promise<void> {
  const bytes = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
  for (let at = 0; at < bytes.length; ) {
    const { bytesWritten } = await file.write(bytes, at, bytes.length - at, position + at);
    at += bytesWritten;
  }
}
