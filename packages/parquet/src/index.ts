/** Converts between JSON records and Parquet without changing values. The Parquet libraries are loaded on first use. */

export { parquetErrors } from "./errors.ts";
export { ParquetReader, type ParquetSource } from "./reader.ts";
export { parseRow, RowSchema, rowNormalizer } from "./schema.ts";
export { CREATED_BY, type EncodedParquet, encodeParquet, ParquetWriter } from "./writer.ts";
