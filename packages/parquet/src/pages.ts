import { crc32 } from "node:zlib";
import type { ColumnMetaData } from "hyparquet";

/** Returns whether every page of a column chunk matches its checksum, if it has one. Throws if a header is invalid. */
export type ChunkVerifier = (chunk: Uint8Array, column: ColumnMetaData) => boolean;

/** The library does not verify checksums, and its main entry does not export the parser of page headers. */
export async function loadChunkVerifier(): Promise<ChunkVerifier> {
  const { parquetHeader } = await import("hyparquet/src/column.js");
  return (chunk, column) => {
    const reader = { view: new DataView(chunk.buffer, chunk.byteOffset, chunk.length), offset: 0 };
    for (let values = 0; values < column.num_values && reader.offset < chunk.length; ) {
      const { crc, compressed_page_size: size, data_page_header: v1, data_page_header_v2: v2 } = parquetHeader(reader);
      const end = reader.offset + size;
      if (!(size >= 0 && end <= chunk.length)) throw new RangeError("a page exceeds its column chunk");
      if (crc !== undefined && crc32(chunk.subarray(reader.offset, end)) !== crc >>> 0) return false;
      reader.offset = end;
      values += (v1 ?? v2)?.num_values ?? 0;
    }
    return true;
  };
}
