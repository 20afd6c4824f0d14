import { batchOf, classifyError, errors, Message, type MessageBatch, once, type Source } from "@mqb/sdk";
import { openScan, type ScanPage } from "@mqb/sdk/tables";
import { slabBatch } from "@mqb/sdk/unstable";
import { type Client, quoteName } from "./client.ts";
import type { Config } from "./config.ts";
import { classify } from "./errors.ts";
import { RowConverter } from "./read-values.ts";
import { binaryColumns, loadSelection, type Selection } from "./selection.ts";
import { parseType } from "./types.ts";

/** Reads a table or query once, as one streamed response. */
export const scanSource: Source<Config, Client> = {
  readOnly: true,
  capabilities: () => ({
    redelivery: "durable",
    orderedCommit: false,
    bounded: true,
    advances: false,
    metadataKeys: [],
  }),
  async open(config, context, connect) {
    const consumer = await openScan(context, async () => {
      const connection = await connect();
      const { client, target } = connection;
      const selection = await loadSelection(client, config, context.signal).catch(async (error: unknown) => {
        await connection.release();
        const cause = connection.classify(error);
        if (cause.code !== errors.NOT_FOUND.code) throw cause;
        // A cursor waits for its table, but a copy has nothing to wait for.
        throw errors.INVALID_CONFIG(
          { target },
          { cause: error, hint: "check the names of the database and the table" },
        );
      });
      const cursor = selection.columns.find(({ name }) => name === config.cursor_column);
      if (cursor && config.cursor_nulls == null && parseType(cursor.type).nullable)
        context.log.warn(`rows of ${target} whose ${cursor.name} is NULL count as the oldest`);
      const closed = new AbortController();
      // The detection reads the whole table, so it must not count toward the startup timeout.
      const converter = once(async () => {
        const binary = await binaryColumns(client, selection, context.log, closed.signal).catch((error: unknown) => {
          throw connection.classify(error);
        });
        return new RowConverter(client, selection.columns, binary);
      });
      return {
        target,
        describe: async () => ({
          columns: (await converter()).columns,
          primaryKey: selection.primaryKey,
          layout: selection.layout,
        }),
        run: async (onPage, signal) => scanRows(client, withLast(selection, config), await converter(), onPage, signal),
        close() {
          closed.abort();
          return connection.release();
        },
      };
    });
    return consumer!;
  },
};

function withLast(
  { select, from }: Selection,
  { last, cursor_column: name, cursor_nulls: nulls }: Config,
): Pick<Selection, "select" | "from"> {
  if (last == null) return { select, from };
  const column = quoteName(name!);
  const rows = nulls === "skip" ? `${from} WHERE ${column} IS NOT NULL` : from;
  const newest = `SELECT ${select} FROM ${rows} ORDER BY ${column} DESC LIMIT ${last}`;
  return { select, from: `(${newest}) ORDER BY ${column} NULLS FIRST` };
}

/** Passes all rows to `onPage`. Resolves only if the result was complete. */
export async function scanRows(
  client: Client,
  { select, from }: Pick<Selection, "select" | "from">,
  converter: RowConverter,
  onPage: (page: ScanPage) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const slab of client.stream(`SELECT ${select} FROM ${from}`, { settings: converter.settings, signal })) {
      const { bytes, starts, ends } = slab;
      const rows = converter.keeps(bytes)
        ? undefined
        : Array.from(starts, (start, i) => new Message(converter.convert(bytes.subarray(start, ends[i]))));
      const slice = (start: number, end: number): MessageBatch =>
        rows
          ? batchOf(rows.slice(start, end))
          : slabBatch({ bytes, starts: starts.subarray(start, end), ends: ends.subarray(start, end) });
      await onPage({ length: starts.length, slice });
    }
  } catch (error) {
    throw classifyError(error, client.target, classify);
  }
}
