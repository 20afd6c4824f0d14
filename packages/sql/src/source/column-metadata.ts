import { SENDER_PREFIX } from "@mqb/core/plugin";
import { compileFields, FieldKind, readString } from "@mqb/json";
import { errors } from "../errors.ts";

/** Targets obey metadata with these names, so a row may not set it, just as a sender's header may not. */
const RESERVED_NAME = /^(?:mqb|mq_bridge)\./i;

/** @param rowKey Names the row in an error. */
export type ColumnMetadata = (json: Buffer, rowKey: string) => Map<string, string>;

/** Returns a function that converts these columns of a row to metadata. It omits those that are NULL. */
export function columnMetadata(names: readonly string[], target: string): ColumnMetadata {
  const finder = compileFields(names.map((name) => [name]));
  const keys = names.map((name) => (RESERVED_NAME.test(name) ? SENDER_PREFIX + name : name));

  return (json, rowKey) => {
    if (names.length > 0 && !finder.find(json, 0, json.length))
      throw errors.ROW({ target, reason: `a JSON column of the row with the key ${rowKey} is nested too deeply` });

    const metadata = new Map<string, string>();
    for (const [index, key] of keys.entries()) {
      const [kind, start, end] = [finder.kinds[index], finder.starts[index]!, finder.ends[index]!];
      if (kind === FieldKind.string) metadata.set(key, readString(json, start, end));
      else if (kind !== FieldKind.null) metadata.set(key, json.toString("utf8", start, end));
    }
    return metadata;
  };
}
