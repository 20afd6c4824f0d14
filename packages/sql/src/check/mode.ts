import type { CheckContext } from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import { changeModeOf, followsSourceTables, isLoad, isTemplated, writesColumns } from "../sink/mode.ts";
import { isOutbox, isQueue } from "../statement/select.ts";

/** What an input reads. A `scan` of a table that has exactly the columns of a queue is read as a queue. */
export type InputMode =
  | { readonly type: "tables"; readonly tables: string }
  | { readonly type: "changes"; readonly publication: string }
  | { readonly type: "outbox" | "cursor" | "queue" | "scan" };

/** What an output does with a message. */
export type OutputMode = Destination &
  (
    | { readonly type: "lookup"; readonly query: string }
    | { readonly type: "statement"; readonly statement: string }
    | { readonly type: "columns"; readonly changes: ReturnType<typeof changeModeOf> }
    | { readonly type: "payloads" }
  );

interface Destination {
  /** What names the table: `table`, a template in `table`, each change event, or the query. */
  readonly table: "fixed" | "template" | "source" | "query";
  /** A drain is written as one unit. */
  readonly isLoad: boolean;
}

/** If the options select several modes, the first one applies, and its checks report the others as conflicts. */
export function inputModeOf(config: SqlxConfig): InputMode {
  const { tables, publication } = config;
  if (tables != null) return { type: "tables", tables };
  if (publication != null) return { type: "changes", publication };
  if (isOutbox(config)) return { type: "outbox" };
  if (config.cursor_column != null) return { type: "cursor" };
  return { type: isQueue(config) ? "queue" : "scan" };
}

/** As in `inputModeOf`, the first mode applies. */
export function outputModeOf(config: SqlxConfig, context: CheckContext): OutputMode {
  const { lookup_query: query, insert_query: statement } = config;
  const destination = { table: tableOf(config), isLoad: isLoad(config, context) };

  if (query != null) return { ...destination, type: "lookup", query };
  if (writesColumns(config)) return { ...destination, type: "columns", changes: changeModeOf(config, context) };
  if (statement != null) return { ...destination, type: "statement", statement };
  return { ...destination, type: "payloads" };
}

function tableOf(config: SqlxConfig): Destination["table"] {
  if (config.table != null) return isTemplated(config) ? "template" : "fixed";
  return followsSourceTables(config) ? "source" : "query";
}
