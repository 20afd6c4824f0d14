import { type ChangeNames, changeNames } from "@mqb/sql";
import { formatPosition } from "./binlog-position.ts";

/** @param base The log file name without its number. */
export function metadataNames(base: string): ChangeNames {
  return changeNames("mysql", "position", "source", (position) => formatPosition(base, position));
}
