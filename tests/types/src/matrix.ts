import { randomUUID } from "node:crypto";
import { compileFields } from "@mqb/json";
import { describeError, Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { idOf, type Recording, record, replay } from "./routes.ts";
import { CHANGE_STREAM, type Column, type Contents, type Database, type SourceRow, type System } from "./system.ts";
import { isSame, show, type Value } from "./value.ts";

const SOURCE_TABLE = "source";

/** A table with every value of a system, and what its readers emit. */
export interface Source {
  readonly system: System;
  readonly columns: readonly Column[];
  readonly rows: readonly (SourceRow & { readonly value: Value })[];
  /** The first row of each type. */
  readonly examples: Source["rows"];
  /** Readers that emit the same rows and the same description share a recording. */
  readonly recordings: readonly (Recording & { readonly readers: string[] })[];
}

/** The result of one value in one column, for each of `readers`. */
export interface Cell {
  readonly row: SourceRow;
  readonly readers: readonly string[];
  readonly sink: System;
  /** The column's declared type. */
  readonly target: string;
  readonly isCreated: boolean;
  readonly isRejected: boolean;
  /** Why the result is wrong. */
  readonly fault: string | undefined;
}

/** One database of each system, which holds both its source table and its targets. */
export class Matrix implements AsyncDisposable {
  private readonly dir: TempDir;
  private readonly name = `mqb_test_${randomUUID().slice(-12)}`;
  private readonly databases = new Map<System, Promise<Database>>();
  private readonly sources = new Map<System, Promise<Source>>();
  private tables = 0;

  private constructor(dir: TempDir) {
    this.dir = dir;
  }

  static async open(): Promise<Matrix> {
    return new Matrix(await TempDir.create());
  }

  database(system: System): Promise<Database> {
    if (!this.databases.has(system)) this.databases.set(system, system.open(this.name, this.dir));
    return this.databases.get(system)!;
  }

  /** @param readers The readers to run, if not all. Only the first call for a system has an effect. */
  source(system: System, readers?: readonly string[]): Promise<Source> {
    if (!this.sources.has(system)) this.sources.set(system, this.load(system, readers));
    return this.sources.get(system)!;
  }

  /** Sends these rows into a table that mqb creates. */
  async intoCreated(source: Source, sink: System, rows: Source["rows"]): Promise<Cell[]> {
    const cells: Cell[] = [];
    for (const recording of source.recordings) {
      const messages = rows.map(({ id }) => recording.messages[id - 1]!);
      cells.push(...(await this.write(rows, { ...recording, messages }, sink)));
    }
    return cells;
  }

  /** Sends every value into a hand-made column of each of these types. */
  async intoPrepared(source: Source, sink: System, targets = sink.targets): Promise<Cell[]> {
    const cells: Cell[] = [];
    for (const target of targets) {
      const rows = source.rows.filter(
        ({ value }) => !sink.isPlausible || (value !== null && sink.isPlausible(value.kind, target)),
      );
      if (rows.length === 0) continue;
      for (const recording of source.recordings) {
        const messages = rows.map((row) => withOneColumn(recording, row));
        cells.push(...(await this.write(rows, { ...recording, messages }, sink, { source, target })));
      }
    }
    return cells;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const opened of await Promise.allSettled(this.databases.values()))
      if (opened.status === "fulfilled") await opened.value[Symbol.asyncDispose]();
    await this.dir[Symbol.asyncDispose]();
  }

  private async load(system: System, only: readonly string[] | undefined): Promise<Source> {
    const database = await this.database(system);
    const columns = Object.keys(system.values).map((type, i) => ({ name: `c${i}`, type }));
    const rows = columns
      .flatMap((column) => [...system.values[column.type]!, "NULL"].map((literal) => ({ column, literal })))
      .map((row, i) => ({ ...row, id: i + 1 }));
    const inputs = Object.entries(database.inputs(SOURCE_TABLE)).filter(([name]) => only?.includes(name) ?? true);
    await database.create(SOURCE_TABLE, columns);
    for (const [reader, input] of inputs) if (reader === CHANGE_STREAM) await record(input);
    await database.insert(SOURCE_TABLE, rows);
    const recordings = new Map<string, Source["recordings"][number]>();
    for (const [reader, input] of inputs) {
      const recording = await record(input);
      const { messages, tables, changes } = recording;
      if (messages.map(idOf).join() !== rows.map(({ id }) => id).join())
        throw new Error(`the ${reader} of ${system.name} did not read the ${rows.length} rows once and in order`);
      const key = JSON.stringify([
        messages.map(({ payload }) => Buffer.from(payload).toString("hex")),
        tables,
        changes,
      ]);
      if (!recordings.has(key)) recordings.set(key, { ...recording, readers: [] });
      recordings.get(key)!.readers.push(reader);
    }
    const stored = await database.read(SOURCE_TABLE);
    const withValues = rows.map((row) => ({ ...row, value: valueAt(stored, row) }));
    const examples = columns.map((column) => withValues.find((row) => row.column === column)!);
    return { system, columns, rows: withValues, examples, recordings: [...recordings.values()] };
  }

  private async write(
    rows: Source["rows"],
    recording: Source["recordings"][number],
    sink: System,
    prepared?: { readonly source: Source; readonly target: string },
  ): Promise<Cell[]> {
    const database = await this.database(sink);
    const table = `t${this.tables++}`;
    const isCreated = prepared === undefined;
    if (prepared) {
      const columns = prepared.source.columns.map(({ name }) => ({ name, type: prepared.target }));
      // MongoDB's key.
      const extra = recording.tables[0]?.primaryKey.includes("_id") ? [{ name: "_id", type: "integer" }] : [];
      await database.create(table, [...columns, ...extra]);
    }
    const rejections = await replay(recording, database.output(table, !isCreated)).catch((cause: unknown) => {
      const columns = prepared?.target ?? "created";
      throw new Error(`${recording.readers[0]} into ${columns} columns: ${describeError(cause)}`, { cause });
    });
    const stored = await database.read(table);
    return rows.map((row) => {
      const target = prepared?.target ?? stored.types.get(row.column.name) ?? "";
      const rejection = rejections.get(row.id);
      const isOwnType = isCreated || (prepared.source.system === sink && row.column.type === target);
      const mayReject = row.value !== null && (!isOwnType || sink.lacks(row.value, row.column.type));
      const fault =
        rejection === undefined ? difference(row, stored, target) : faultOfRejection(row, stored, rejection, mayReject);
      return { row, readers: recording.readers, sink, target, isCreated, isRejected: rejection !== undefined, fault };
    });
  }
}

function valueAt({ rows }: Contents, { id, column }: SourceRow): Value {
  return rows.get(id)?.get(column.name) ?? null;
}

function difference(row: Source["rows"][number], stored: Contents, target: string): string | undefined {
  if (!stored.rows.has(row.id)) return "neither stored nor rejected";
  const value = valueAt(stored, row);
  // Only a JSON or text column of a database has two kinds of null.
  const isJsonNull = row.value?.kind === "json" && row.value.root === null;
  if (isJsonNull && value === null && !/^json|text$/i.test(target)) return undefined;
  return isSame(row.value, value) ? undefined : `stored as ${show(value)}`;
}

function faultOfRejection(row: SourceRow, stored: Contents, error: string, mayReject: boolean): string | undefined {
  if (stored.rows.has(row.id)) return `stored although rejected: ${error}`;
  return mayReject ? undefined : `rejected: ${error}`;
}

/** The JSON that a reader emitted for the value of a row. */
export function jsonOf({ messages }: Recording, { id, column }: SourceRow): string {
  const payload = Buffer.from(messages[id - 1]!.payload);
  const fields = compileFields([[column.name]]);
  fields.find(payload, 0, payload.length);
  return payload.toString("utf8", fields.starts[0], fields.ends[0]);
}

/** Omits the other columns. They are not NULL if their type cannot be, and a hand-made column could reject them. */
function withOneColumn(recording: Recording, row: SourceRow): Message {
  const payload = `{"id":${row.id},"${row.column.name}":${jsonOf(recording, row)}}`;
  return new Message(payload, recording.messages[row.id - 1]!.metadata);
}

/** One line for each cell that has a fault. */
export function faultsOf(cells: readonly Cell[]): string[] {
  const readers = new Map<string, string[]>();
  for (const { row, target, isCreated, fault, ...cell } of cells) {
    if (fault === undefined) continue;
    const line = `${row.column.type} ${row.literal} into ${isCreated ? "created " : ""}${target}: ${fault}`;
    readers.set(line, [...(readers.get(line) ?? []), ...cell.readers]);
  }
  return Array.from(readers, ([line, names]) => `${line} (${names.join(", ")})`);
}
