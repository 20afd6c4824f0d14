import { withOrigin } from "@mqb/dataset";
import { ParquetReader } from "@mqb/parquet";
import { type Consumer, cursorSource, type OpenContext } from "@mqb/sdk";
import { acquireClient } from "@mqb/sdk/unstable";
import { type FileConfig, pathOf } from "../config.ts";
import { fileErrors, isDirectoryError, notRegularError, reasonOf } from "../errors.ts";
import { close, fstat, open, readAt, statIfExists } from "../fs-calls.ts";
import { isStdin } from "../source/stream-input.ts";

/** An open Parquet file. */
export interface ParquetFile {
  readonly reader: ParquetReader;
  /** Changes when the file is replaced. */
  readonly version: string;
  close(): Promise<void>;
}

/** The file that holds a sink's accepted rows until it finishes the Parquet file at `path`. */
export function journalOf(path: string): string {
  return `${path}.pending`;
}

/** @param name The path as configured, for errors. */
export async function openParquetFile(path: string, name: string): Promise<ParquetFile> {
  const unreadable = (cause: unknown): never => {
    throw fileErrors.NOT_READABLE({ path: name, reason: reasonOf(cause) }, { cause });
  };
  const fd = await open(path, "r").catch(unreadable);
  try {
    const { size, ino, mtimeNs } = await fstat(fd);
    const read = async (start: number, end: number): Promise<Buffer> => {
      const bytes = await readAt(fd, start, end - start).catch(unreadable);
      return bytes.length === end - start ? bytes : unreadable(new Error("it was truncated while it was read"));
    };
    const reader = await ParquetReader.open({ name, size: Number(size), read });
    return { reader, version: `${ino}-${mtimeNs}`, close: () => close(fd) };
  } catch (error) {
    await close(fd);
    throw error;
  }
}

/** A position is `<rows read> <file version>`. */
const source = cursorSource<FileConfig, ParquetFile>({
  capabilities: () => ({}),
  async open({ config, client: { reader, version }, positions }) {
    const stamps = positions || config.source_metadata === true;
    return {
      async read(after, max) {
        const start = after?.endsWith(` ${version}`) ? Number.parseInt(after, 10) : 0;
        const batch = await reader.read(start, max);
        if (!batch) return undefined;
        const positionBefore = (index: number): string => `${start + index} ${version}`;
        const position = positionBefore(batch.length);
        return { batch: withOrigin(batch, config.path, start, stamps), position, positionBefore };
      },
      isFinished: () => true,
      describe: async () => [reader.description],
    };
  },
});

/** Reads a Parquet file once, and then completes the route. */
export async function openParquetConsumer(config: FileConfig, context: OpenContext): Promise<Consumer> {
  const path = pathOf(config, context);
  const stats = await statIfExists(path).catch(() => undefined);
  if (stats?.isDirectory()) throw isDirectoryError(config.path);
  if (isStdin(path) || (stats && !stats.isFile())) throw notRegularError(config.path, "format: parquet");
  if (await statIfExists(journalOf(path)).catch(() => undefined))
    context.log.warn(`${config.path} is unfinished: the rows in ${journalOf(config.path)} are not read`);
  const client = { connect: () => openParquetFile(path, config.path), close: (file: ParquetFile) => file.close() };
  return source.open(config, context, () =>
    acquireClient({ name: "file", target: () => config.path, client }, config, context),
  );
}
