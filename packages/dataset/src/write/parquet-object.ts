import { loadParquetWriter, type ParquetFile, RowSchema } from "@mqb/parquet";
import type { FileEncoder, FileFormat, PreparedBatch } from "./file-format.ts";
import type { ParquetOptions } from "./parquet-format.ts";
import { type AddedRows, linesAt, type ParquetContext, ParquetRows } from "./parquet-rows.ts";
import { Spool } from "./spool.ts";

const SPILL_BYTES = 1024 * 1024;

/** Opens the format of a single Parquet object, whose types are derived from all of its rows. */
export async function openParquetObject(
  options: ParquetOptions,
  context: ParquetContext,
  spoolDirectory: string,
): Promise<FileFormat> {
  const input = new ParquetRows(options, context);
  const schema = new RowSchema(input.declared);
  const begin = await loadParquetWriter(options.compression === "none" ? undefined : options.compression);
  return {
    async prepare(batch) {
      await input.load(batch);
      return input.add(batch, schema);
    },
    create: () => new SpoolingEncoder(new Spool(spoolDirectory), () => begin(schema.fix(true))),
    state: () => undefined,
  };
}

/** Keeps the rows in a temporary file until the last one has shown the types. */
class SpoolingEncoder implements FileEncoder {
  readonly bufferedBytes = 0;
  private readonly rows: Spool;
  private readonly begin: () => ParquetFile;
  private file: ParquetFile | undefined;

  constructor(rows: Spool, begin: () => ParquetFile) {
    this.rows = rows;
    this.begin = begin;
  }

  accepts(): boolean {
    return true;
  }

  async append(batch: PreparedBatch, indices: Uint32Array): Promise<readonly Buffer[]> {
    this.rows.push([linesAt(batch as AddedRows, indices)]);
    if (this.rows.memoryBytes >= SPILL_BYTES) await this.rows.spill();
    return [];
  }

  async drain(): Promise<readonly Buffer[]> {
    return [];
  }

  async *encodeSpooled(): AsyncGenerator<Buffer> {
    this.file = this.begin();
    yield* this.file.writeAll(this.chunks());
  }

  async finish(): Promise<readonly Buffer[]> {
    return this.file ? [this.file.finish()] : [];
  }

  close(): Promise<void> {
    return this.rows.close();
  }

  private async *chunks(): AsyncGenerator<Buffer> {
    const { rows } = this;
    await rows.spill();
    for (let start = 0; start < rows.size; start += SPILL_BYTES)
      yield await rows.read(Buffer.allocUnsafe(Math.min(SPILL_BYTES, rows.size - start)), start);
  }
}
