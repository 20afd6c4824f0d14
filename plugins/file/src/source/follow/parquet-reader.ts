import type { Stamp } from "@mqb/formats";
import { ParquetReader } from "@mqb/parquet";
import { batchOf, isMqbError, type MessageBatch } from "@mqb/sdk";
import { fstat, readAt } from "../../fs-calls.ts";
import type { FileReader, FileRecords } from "./file-reader.ts";
import { type FollowedFile, versionOf } from "./followed-file.ts";
import type { Progress } from "./position.ts";
import type { PrefixChecksum } from "./prefix-checksum.ts";
import { checksumOf } from "./read-bytes.ts";

/**
 * Reads one version of a Parquet file, and continues it by its number of rows. Its footer is written last, so a file that
 * cannot be decoded counts as unfinished until `end` is called.
 */
export class ParquetFileReader implements FileReader {
  readonly format = "parquet";
  readonly isReusable = false;
  readonly pendingBytes = 0;
  readonly holdsRecord = false;
  hasEnded = false;
  needsEnd = false;
  private readonly file: FollowedFile;
  private readonly checksumLimit: number;
  private readonly version: string;
  private opened: { readonly rows: ParquetReader; readonly checksum: PrefixChecksum } | undefined;

  constructor(file: FollowedFile, checksumLimit: number) {
    this.file = file;
    this.checksumLimit = checksumLimit;
    this.version = versionOf(file.stats!);
  }

  async next(max: number, stamp: Stamp | undefined): Promise<FileRecords | undefined> {
    const { file } = this;
    const { records: first = 0 } = file.delivered;
    if (file.size === 0) return undefined;

    let batch: MessageBatch | undefined;
    try {
      this.opened ??= await this.open();
      batch = await this.opened.rows.read(first, max);
    } catch (error) {
      if (this.hasEnded || !isMqbError(error) || error.kind !== "permanent") throw error;
      this.needsEnd = true;
      return undefined;
    }

    // Rows that were read while the file was written may be a mixture of two versions.
    if (!batch || versionOf(await fstat(file.bytes.fd)) !== this.version) return undefined;

    const { checksum } = this.opened;
    const progressAfter = (count: number): Progress => ({ offset: 0, records: first + count, checksum });
    return { batch: withStamp(batch, stamp), offsetAfter: () => 0, end: progressAfter(batch.length), progressAfter };
  }

  flush(): void {}

  async end(): Promise<void> {
    this.hasEnded = true;
  }

  async close(): Promise<void> {}

  private async open(): Promise<NonNullable<ParquetFileReader["opened"]>> {
    const { label: name, size, bytes, input } = this.file;
    const rows = await ParquetReader.open({ name, size, read: (start, end) => readAt(bytes.fd, start, end - start) });

    // Any new version has another footer, which is then noticed at once.
    await input.seek(size);
    return { rows, checksum: await checksumOf(bytes, Math.min(size, this.checksumLimit)) };
  }
}

function withStamp(batch: MessageBatch, stamp: Stamp | undefined): MessageBatch {
  if (!stamp) return batch;

  const messages = Array.from(batch, (message, index) => {
    const metadata = new Map<string, string>();
    stamp(index, 0, metadata);
    return message.with({ metadata });
  });
  return batchOf(messages);
}
