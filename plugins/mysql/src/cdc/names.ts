import { type ChangeNames, changeNames } from "@mqb/sql";
import { formatPosition } from "./binlog-position.ts";

/** `base`: how the files of the log are called. */
export function metadataNames(base: string): ChangeNames {
  return changeNames("mysql", "position", "source", (position) => formatPosition(base, position));
}
