import type { SourceTable } from "@mqb/sql/unstable";
import type { Tokens } from "./tokens.ts";

/** A foreign key with an action that changes rows of `child`. Its own and its columns' names are in lower case. */
export interface Cascade {
  /** Absent if the statement leaves it to the server. */
  readonly name: string | undefined;
  readonly child: SourceTable;
  readonly childColumns: readonly string[];
  readonly parent: SourceTable;
  /** Empty if the statement omits them. */
  readonly parentColumns: readonly string[];
  /** The effect on a child row when its parent is deleted. */
  readonly onDelete: "delete" | "update" | undefined;
  readonly onUpdate: boolean;
}

/** Finds the cascades in the clauses of `CREATE TABLE` or `ALTER TABLE`. */
export function cascadesIn(clauses: readonly Tokens[], child: SourceTable): Cascade[] {
  return clauses.flatMap((clause) => {
    const tokens = clause.copy();
    tokens.accept("ADD COLUMN", "ADD");
    const list = tokens.group();
    if (list) return cascadesIn(list.clauses(), child);
    const head = tokens.takeUntil("REFERENCES");
    const parent = tokens.accept("REFERENCES") && tokens.table(child.schema);
    if (!parent) return [];
    const parentColumns = columnsOf(tokens);
    const actions = tokens.outline;
    const onUpdate = /ON UPDATE (?:CASCADE|SET)/.test(actions);
    let onDelete: Cascade["onDelete"];
    if (actions.includes("ON DELETE CASCADE")) onDelete = "delete";
    if (actions.includes("ON DELETE SET")) onDelete = "update";
    if (!onDelete && !onUpdate) return [];
    const name =
      head.accept("CONSTRAINT") && !head.outline.startsWith("FOREIGN KEY") ? head.name()?.toLowerCase() : undefined;
    return [{ name, child, childColumns: childColumnsOf(head), parent, parentColumns, onDelete, onUpdate }];
  });
}

/** Returns the name of the foreign key that a clause of `ALTER TABLE` may drop. */
export function droppedKeyIn(clause: Tokens): string | undefined {
  const tokens = clause.copy();
  if (!tokens.accept("DROP FOREIGN KEY")) return undefined;
  tokens.accept("IF EXISTS");
  return tokens.name()?.toLowerCase();
}

function childColumnsOf(head: Tokens): string[] {
  const column = head.copy().name() ?? "";
  if (!head.skipPast("FOREIGN KEY")) return [column.toLowerCase()];
  head.takeUntil("()");
  return columnsOf(head);
}

function columnsOf(tokens: Tokens): string[] {
  return (tokens.group()?.clauses() ?? []).map((column) => (column.name() ?? "").toLowerCase());
}
