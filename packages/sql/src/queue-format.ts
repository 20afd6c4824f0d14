import { StoredFormat } from "@mqb/sdk";
import type { TableInfo } from "./contract/table.ts";

/** Its marker is a column. */
const FORMAT = new StoredFormat(1);

/** Throws if a newer release has changed the layout of a queue table. */
export function checkQueueFormat(info: TableInfo | undefined, target: string): void {
  FORMAT.checkMarker(`the queue ${target}`, info?.columns.some(({ name }) => name === FORMAT.nextMarker) === true);
}
