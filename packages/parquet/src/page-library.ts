import type { CompressionCodec, DataReader, DecodedArray, PageHeader, ParquetType } from "hyparquet";

/** The parts of hyparquet that decode pages. Its main entry exports none of them. */
export interface PageLibrary {
  parquetHeader(reader: DataReader): PageHeader;
  readVarInt(reader: DataReader): number;
  deltaBinaryUnpack(reader: DataReader, count: number, values: Int32Array | BigInt64Array): void;
  alpDecode(reader: DataReader, count: number, type: ParquetType): DecodedArray;
  /** Throws unless the result has `size` bytes. */
  decompress(bytes: Uint8Array, size: number, codec: CompressionCodec): Uint8Array;
}

export async function loadPageLibrary(): Promise<PageLibrary> {
  const [{ parquetHeader }, { readVarInt }, { deltaBinaryUnpack }, { alpDecode }, { decompressPage }, { compressors }] =
    await Promise.all([
      import("hyparquet/src/column.js"),
      import("hyparquet/src/thrift.js"),
      import("hyparquet/src/delta.js"),
      import("hyparquet/src/alp.js"),
      import("hyparquet/src/datapage.js"),
      import("hyparquet-compressors"),
    ]);

  // The decoders reject the empty pages of a column that has only nulls.
  const decompress: PageLibrary["decompress"] = (bytes, size, codec) =>
    size === 0 ? new Uint8Array() : decompressPage(bytes, size, codec, compressors);
  return { parquetHeader, readVarInt, deltaBinaryUnpack, alpDecode, decompress };
}
