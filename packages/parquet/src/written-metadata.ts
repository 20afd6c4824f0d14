/** The metadata that hyparquet-writer serializes. It declares these types with its own version of hyparquet. */
import type { writePageHeader } from "hyparquet-writer/src/datapage.js";
import type { writeIndexes } from "hyparquet-writer/src/indexes.js";
import type { writeMetadata } from "hyparquet-writer/src/metadata.js";

export type PageHeader = Parameters<typeof writePageHeader>[1];
export type RowGroup = Parameters<typeof writeMetadata>[1]["row_groups"][number];
export type ColumnChunk = RowGroup["columns"][number];
export type ChunkMetadata = NonNullable<ColumnChunk["meta_data"]>;
export type Encoding = ChunkMetadata["encodings"][number];
export type OffsetIndex = NonNullable<Parameters<typeof writeIndexes>[1][number]["offsetIndex"]>;
