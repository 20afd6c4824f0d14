export type { Builtin, Slots } from "./builtin/basic.ts";
export { parseBuiltin } from "./builtin/parse.ts";
export { add, compare, type Exact, formatExact, readExact } from "./exact.ts";
export { FieldReader, OVERWRITE, Paths } from "./field-reader.ts";
export { FieldsReducer } from "./fields.ts";
export type { Reducer } from "./reducer.ts";
