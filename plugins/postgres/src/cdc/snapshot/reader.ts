import { type ChangeLog, collectRows, type PipedRows, type SnapshotOutput, type SnapshotReader } from "@mqb/cdc";
import { isJsonArray, isJsonObject, JsonNumber, parseJson, writeJson } from "@mqb/json";
import { readBase64 } from "@mqb/sdk/tables";
import { type CopyPage, isCopyPipeOffered, quoteIdentifier, quoteString, sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { tableColumns } from "../../catalog.ts";
import { destroyConnection } from "../../client/connect.ts";
import { locksOf, transactionSetup } from "../../client/session.ts";
import { arrayText, hexText } from "../../convert.ts";
import { CopyPages, copyColumns } from "../../values/copy-pages.ts";
import { CopyText } from "../../values/copy-text.ts";
import type { ValueForms } from "../../values/forms.ts";
import { KIND } from "../../values/write.ts";
import { publicationsOf } from "../config.ts";
import { type Relation, relationOf } from "../decode/relation.ts";
import { RowDecoder } from "../decode/rows.ts";
import type { ExportedSnapshot } from "../open/open-slot.ts";
import type { Resources } from "../open/resources.ts";
import { type PublishedTable, tableSql } from "../server/catalog.ts";
import { classifyCdcError } from "../server/classify.ts";
import { disconnect } from "../server/connection.ts";
import { METADATA_NAMES } from "../server/lsn.ts";

/** Opens a connection with a transaction that sees the exported snapshot, or else the current state. */
export async function beginSnapshot(resources: Resources, exported: ExportedSnapshot | undefined): Promise<pg.Client> {
  const client = await resources.connect(false);
  try {
    await client.query(["BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY", ...transactionSetup(client)].join("; "));
    await client.query(exported ? `SET TRANSACTION SNAPSHOT ${quoteString(exported.name)}` : "SELECT 1");
  } catch (error) {
    throw classifyCdcError(error, resources.target);
  }
  if (exported) await resources.disconnect(exported.client);
  return client;
}

/** Reads tables with COPY in the transaction of `client`, which it takes over. */
export function snapshotReader(
  resources: Resources,
  client: pg.Client,
  tables: readonly PublishedTable[],
  position: bigint,
): SnapshotReader {
  const { config, slot, target, types } = resources;
  const [publication] = publicationsOf(config);
  const isMirror = resources.consume === "mirror";
  const byName = new Map(tables.map((table) => [sourceTableName(table), table]));
  // A mirror restarts an interrupted table, so it needs no order.
  const cursorOf = ({ primaryKey }: PublishedTable) => (isMirror || primaryKey.length > 1 ? undefined : primaryKey[0]);
  let isCopying = false;
  resources.transfer(client);
  locksOf(client).yieldToWaiters();
  return {
    position,
    fields: resources.fieldOptions(METADATA_NAMES),
    status: { target: `${target} ${publication}`, details: { slot, publication } },
    async read(scan, output) {
      const table = byName.get(sourceTableName(scan));
      // It was dropped just before the snapshot.
      if (!table) return;
      const { to: copyTo } = await import("pg-copy-streams");
      const relation = relationOf(table, types, isMirror);
      isCopying = true;
      const piped = isCopyPipeOffered(resources.context) ? await pipedRows(client, table, relation) : undefined;
      const chunks = client.query(copyTo(copyStatement(table, cursorOf(table), scan.after)));
      await (piped ? appendPages(chunks, piped, output) : appendRows(chunks, relation, output));
      isCopying = false;
    },
    resumeKey(name, payload) {
      const table = byName.get(sourceTableName(name))!;
      const cursor = cursorOf(table);
      return cursor === undefined ? undefined : keyText(payload, table, cursor, types);
    },
    classify: (error) => classifyCdcError(error, target, slot),
    async close() {
      if (isCopying) destroyConnection(client);
      await disconnect(client);
    },
  };
}

async function appendRows(chunks: AsyncIterable<Buffer>, relation: Relation, output: SnapshotOutput): Promise<void> {
  const decode = decoderOf(relation, output.log);
  for await (const chunk of chunks) {
    output.append((nextOrdinal) => decode(chunk, nextOrdinal));
    await output.drained();
  }
}

async function appendPages(chunks: AsyncIterable<Buffer>, piped: PipedRows, output: SnapshotOutput): Promise<void> {
  const pages = new CopyPages(piped.columns);
  const append = (page: CopyPage): void => output.append((nextOrdinal) => output.log.addPage(page, piped, nextOrdinal));
  for await (const chunk of chunks) {
    for (const page of await pages.add(chunk)) append(page);
    await output.drained();
  }
  const last = pages.take();
  if (last.starts.length > 0) append(last);
}

/** Returns a function that appends the rows that a chunk of a COPY completes. It modifies the chunk. */
function decoderOf(relation: Relation, log: ChangeLog): (chunk: Buffer, nextOrdinal: () => number) => void {
  const rows = new RowDecoder(log, false);
  const text = new CopyText(relation.columns.length);
  return (chunk, nextOrdinal) => {
    text.push(chunk);
    while (text.next()) rows.row(relation, text.bytes, text.tuple, text.end, nextOrdinal());
  };
}

/** Reads the column types as of the snapshot. Returns `undefined` if the table cannot be piped. */
async function pipedRows(client: pg.Client, table: PublishedTable, relation: Relation): Promise<PipedRows | undefined> {
  const byName = new Map((await tableColumns(client, tableSql(table))).map((column) => [column.name, column]));
  const found = table.columns.flatMap(({ name }) => byName.get(name) ?? []);
  const columns = found.length === table.columns.length ? copyColumns(found, relation.columns) : undefined;
  // A change finds a row without a key by its text, and has other whitespace in a `json` value than the source.
  if (!columns || (relation.hasRowKey && columns.some(({ type }) => /^json\b/.test(type)))) return undefined;
  return {
    table: relation,
    columns,
    decode(lines, firstOrdinal, lsn) {
      let ordinal = firstOrdinal;
      return collectRows(lsn, (log) => decoderOf(relation, log)(Buffer.from(lines), () => ordinal++));
    },
  };
}

/** Converts the payload's key to the text form of its type. */
function keyText(payload: Buffer, { columns }: PublishedTable, name: string, types: ValueForms): string {
  const record = parseJson(payload);
  const value = isJsonObject(record) ? record.get(name) : undefined;
  if (value instanceof JsonNumber) return value.text;
  if (isJsonArray(value)) return arrayText(value);
  if (isJsonObject(value)) return writeJson(value).toString();

  const text = String(value);
  const column = columns.find((candidate) => candidate.name === name);
  const kind = column && types.of(column.type).kind;
  if (kind === KIND.base64) return hexText(readBase64(text)!);
  return kind === KIND.bytes ? `\\x${text}` : text;
}

function copyStatement(table: PublishedTable, cursor: string | undefined, after: string | undefined): string {
  const conditions = table.filter === undefined ? [] : [`(${table.filter})`];
  if (cursor !== undefined && after !== undefined)
    conditions.push(`${quoteIdentifier(cursor)} > ${quoteString(after)}`);
  const where = conditions.length > 0 ? ` WHERE ${conditions.join(" AND ")}` : "";
  const order = cursor === undefined ? "" : ` ORDER BY ${quoteIdentifier(cursor)}`;
  const columns = table.columns.map(({ name }) => quoteIdentifier(name)).join(", ");
  // Inheritance children are published under their own names.
  const from = `${table.isPartitioned ? "" : "ONLY "}${tableSql(table)}`;
  return `COPY (SELECT ${columns} FROM ${from}${where}${order}) TO STDOUT`;
}
