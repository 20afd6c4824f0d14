import { appendFile } from "node:fs/promises";
import { CsvEncoder, openPacker } from "@mqb/formats";
import { batchOf, isTemplate, Message, type OpenContext, once, type Publisher, wrapPublisher } from "@mqb/sdk";
import { CHANGE_METADATA, type TableDescription } from "@mqb/sdk/tables";
import type { PathDestination } from "@mqb/sdk/unstable";
import { type FileConfig, pathOf, recordSettings } from "../config.ts";
import { statIfExists } from "../fs-calls.ts";
import { compressChunks } from "./encode.ts";
import { isStdout } from "./stream-publisher.ts";

/** The part of a path that makes one file per table. */
export const TABLE_TOKEN = `\${metadata:${CHANGE_METADATA.table}}`;

type Open = (path: string, context: OpenContext) => Promise<Publisher>;

/**
 * Gives each table without rows a file with its header or schema, when a copy has reached the end of its input.
 * @param destination Resolves the path if it is a template.
 */
export function withEmptyFiles(
  inner: Publisher,
  config: FileConfig,
  context: OpenContext,
  open: Open,
  destination?: PathDestination,
): Publisher {
  const isPerTable = config.path.includes(TABLE_TOKEN);
  const isNeeded = isPerTable || (config.format === "csv" && !isStdout(config.path));
  if (!context.drain?.endsAtBacklog || !isNeeded || isTemplate(config.path.replaceAll(TABLE_TOKEN, ""))) return inner;
  let tables: readonly TableDescription[] = [];
  let hasSent = false;
  return wrapPublisher(inner, {
    send(batch, signal) {
      hasSent = true;
      return inner.send(batch, signal);
    },
    async flush() {
      await inner.flush?.();
      if (isPerTable || !hasSent) tables = await context.tables.describeInput();
    },
    close: once(async () => {
      await inner.close();
      if (context.closing()?.reason !== "end" || (!isPerTable && tables.length > 1)) return;
      for (const table of tables) {
        const path = destination ? tablePath(destination, table) : config.path;
        if (path !== undefined) await createEmpty({ ...config, path }, table, context, open);
        else context.log.warn(`the table ${table.name} gets no file, because its name is not a valid file name`);
      }
    }),
  });
}

/** Returns the path that the rows of a table would get, or `undefined` if they would be rejected. */
function tablePath(destination: PathDestination, { name }: TableDescription): string | undefined {
  if (name === undefined) return undefined;
  try {
    return destination.resolve(batchOf([new Message("", { [CHANGE_METADATA.table]: name })]), 0);
  } catch {
    return undefined;
  }
}

async function createEmpty(config: FileConfig, table: TableDescription, context: OpenContext, open: Open) {
  const path = pathOf(config, context);
  const stats = await statIfExists(path);
  if (stats && (stats.size > 0n || !stats.isFile())) return;
  const publisher = await open(config.path, {
    ...context,
    tables: { ...context.tables, describeInput: async () => [table] },
  });
  try {
    await publisher.flush?.();
  } finally {
    await publisher.close();
  }
  if (config.format !== "csv") return;
  const { csv, delimiter, packing } = recordSettings(config, context);
  const columns = csv.columns.length > 0 ? csv.columns : (table.fields ?? table.columns.map(({ name }) => name));
  if (!csv.header || columns.length === 0) return;
  const header = new CsvEncoder({ csv, delimiter }).header(columns);
  await appendFile(path, Buffer.concat(await compressChunks([header], await openPacker(packing))));
}
