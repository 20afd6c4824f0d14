export { describedType } from "./column-types.ts";
export { parquetErrors } from "./errors.ts";
export {
  type Fields,
  type FieldType,
  formatFields,
  NULL_TYPE,
  parseDeclaration,
  parseFields,
  TypeConflict,
  uniteFields,
} from "./field-type.ts";
export { ParquetReader, type ParquetSource } from "./reader.ts";
export { type Columns, type ConvertedRow, parseRow, RowSchema } from "./schema.ts";
export { CREATED_BY, loadParquetWriter, type ParquetFile } from "./writer.ts";
