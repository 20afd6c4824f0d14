import { hash, randomBytes } from "node:crypto";
import { type ConnectorContext, classifyError, errors, type Writer } from "@mqb/sdk";
import { type Client, quoteString, quoteTable } from "./client.ts";
import type { Config } from "./config.ts";
import { classify } from "./errors.ts";

type Context = ConnectorContext<Config, Client>;

/** Engines that keep their rows in the table itself, so that a table with the same definition starts empty. */
const LOCAL_ENGINE = /^(?:(?!Replicated)\w*MergeTree|\w*Log|Memory)$/;

/**
 * Implements `load_mode: replace`. The rows go to a staging table with the table's definition, which one statement puts in its
 * place. A load drops the staging tables of earlier ones, which then fail.
 */
export async function openLoad<Row>(
  context: Context,
  openWriter: (context: Context, exists: boolean) => Promise<Writer<Row> & { readonly hasRows: boolean }>,
): Promise<Writer<Row>> {
  const { client, config, acks, target, signal } = context;
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target, reason }, { hint });
  if (!acks.load)
    throw invalid("load_mode applies only to the route's target in a run with --drain", "remove load_mode");
  const table = config.table!;
  const [name = "", database] = table.split(".").reverse();
  const qualified = (other: string): string => (database ? `${database}.${other}` : other);
  const run = (statement: string) => client.rows(statement, {});
  const find = (condition: string) =>
    client.objects<{ name: string; engine: string; views: number }>(
      `SELECT name, engine, toUInt32(length(dependencies_table)) AS views FROM system.tables
      WHERE database = ${database ? quoteString(database) : "currentDatabase()"} AND ${condition}`,
      { signal },
    );
  const named = async (wanted: string) => (await find(`name = ${quoteString(wanted)}`))[0];

  const original = await named(name);
  if (original && !LOCAL_ENGINE.test(original.engine))
    throw invalid(
      `a table with the engine ${original.engine} cannot be replaced`,
      "truncate it, and copy without --overwrite",
    );
  if (original?.views)
    throw invalid("its materialized views would not receive the new rows", "truncate it, and copy without --overwrite");
  if (!original && !config.auto_create_table) throw errors.NOT_FOUND({ target });

  const prefix = `mqb_load_${hash("sha256", name).slice(0, 12)}_`;
  const staging = prefix + randomBytes(4).toString("hex");
  const drop = (other: string) => run(`DROP TABLE IF EXISTS ${quoteTable(qualified(other))}`);
  for (const leftover of await find(`startsWith(name, ${quoteString(prefix)})`)) await drop(leftover.name);
  const [from, to] = [quoteTable(qualified(staging)), quoteTable(table)];
  if (original) await run(`CREATE TABLE ${from} AS ${to}`);
  try {
    // A staging table that a later load has dropped must not be created again.
    const exists = original !== undefined;
    const writer = await openWriter({ ...context, config: { ...config, table: qualified(staging) } }, exists);
    const commit = async (): Promise<void> => {
      if (original) await run(`EXCHANGE TABLES ${from} AND ${to}`);
      else if (writer.hasRows || (await named(staging))) await run(`RENAME TABLE ${from} TO ${to}`);
    };
    acks.load.onCommit(() =>
      commit().catch((error: unknown) => Promise.reject(classifyError(error, target, classify))),
    );
    return Object.assign(writer, { close: () => drop(staging) });
  } catch (error) {
    await drop(staging).catch(() => {});
    throw error;
  }
}
