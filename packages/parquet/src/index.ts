export { describedType } from "./column-types.ts";
export { parquetErrors } from "./errors.ts";
export {
  checkDeclaration,
  type Fields,
  type FieldType,
  formatFields,
  NULL_TYPE,
  parseDeclaration,
  parseFields,
  TypeConflict,
  uniteFields,
} from "./field-type.ts";
export { splitLines, toLines, wholeLines } from "./lines.ts";
export { ParquetReader, type ParquetSource } from "./reader.ts";
export { avoidRescueColumn, RESCUE_COLUMN, type RowOrigin, RowSchema } from "./schema.ts";
export { CREATED_BY, loadParquetWriter, type ParquetFile } from "./writer.ts";
