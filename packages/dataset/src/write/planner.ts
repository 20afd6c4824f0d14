import { ACCEPTED, errors, failed, kindOf, type MessageBatch, Mutex, type Outcome } from "@mqb/sdk";
import type { PreparedBatch } from "./file-format.ts";
import type { Folders } from "./folders.ts";
import type { Group, Output } from "./output.ts";
import type { SharedFormat } from "./shared-format.ts";

/** @param table Set if each table or topic has a folder, and so a schema, of its own. */
export type OpenFormat = (table: string | undefined, signal: AbortSignal) => Promise<SharedFormat>;

const TABLE_TOKEN = /\$\{metadata:(mqb\.change\.table|mqb\.kafka\.topic|mqb\.src\.kafka_topic)\}/;

/** The messages of a batch that have one format. */
interface Selection {
  readonly format: SharedFormat;
  readonly prepared: PreparedBatch;
  readonly origins: readonly number[];
}

/** Implements `Output.plan`. */
export class Planner {
  private readonly output: Output;
  private readonly folders: Folders;
  private readonly openFormat: OpenFormat;
  /** The metadata key that names the table, if the prefix has it. */
  private readonly tableKey: string | undefined;
  private readonly formats = new Map<string | undefined, SharedFormat>();
  private readonly mutex = new Mutex();

  constructor(output: Output, folders: Folders, openFormat: OpenFormat) {
    this.output = output;
    this.folders = folders;
    this.openFormat = openFormat;
    this.tableKey = TABLE_TOKEN.exec(output.prefix)?.[1];
  }

  plan(batch: MessageBatch, outcomes: Outcome[], signal: AbortSignal): Promise<Group[]> {
    return this.mutex.run(async () => {
      const folderOf = this.folders.forBatch(batch);
      const folders = new Array<string>(batch.length);
      const tables = new Map<string | undefined, number[]>();
      for (let index = 0; index < batch.length; index++) {
        if (outcomes[index] !== ACCEPTED) continue;
        try {
          folders[index] = folderOf(index);
          addTo(tables, this.tableKey && batch.metadata(index).get(this.tableKey), index);
        } catch (error) {
          outcomes[index] = failed(error);
        }
      }
      const selections: Selection[] = [];
      for (const [table, origins] of tables) {
        const format = this.formats.get(table) ?? (await this.openFormat(table, signal));
        this.formats.set(table, format);
        const selected = origins.length === batch.length ? batch : batch.select(Uint32Array.from(origins));
        const prepared = await format.inner.prepare(selected);
        for (const { index, error } of prepared.rejected) outcomes[origins[index]!] = failed(error);
        selections.push({ format, prepared, origins });
      }
      if (this.output.context.stopsAtFailure) this.skipAfterFailure(outcomes);
      return selections.flatMap((selection) => groupsOf(selection, folders, outcomes));
    });
  }

  private skipAfterFailure(outcomes: Outcome[]): void {
    const first = outcomes.findIndex((one) => one.type === "failed" && kindOf(one.error, "retryable") === "permanent");
    if (first >= 0) outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: this.output.target })), first + 1);
  }
}

function groupsOf({ format, prepared, origins }: Selection, folders: readonly string[], outcomes: Outcome[]): Group[] {
  const members = new Map<string, number[]>();
  for (let i = 0; i < origins.length; i++)
    if (outcomes[origins[i]!] === ACCEPTED) addTo(members, folders[origins[i]!]!, i);
  return Array.from(members, ([folder, list]) => {
    const indices = Uint32Array.from(list);
    return { folder, format, prepared, indices, origins: indices.map((i) => origins[i]!) };
  });
}

function addTo<Key>(lists: Map<Key, number[]>, key: Key, item: number): void {
  const list = lists.get(key);
  if (list) list.push(item);
  else lists.set(key, [item]);
}
