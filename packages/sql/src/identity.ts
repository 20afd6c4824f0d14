import { resolve } from "node:path";
import { percentDecode } from "@mqb/core/plugin";
import { addressOf, type EndpointIdentity, type RawConfig, selectionTokens } from "@mqb/sdk/commands";
import type { SqlxConfig } from "./config.ts";

const POSTGRES = /^postgres/i;

/** The server and name of a database, or the absolute path of its file. */
export function databaseIdentity(url: string, baseDir: string): EndpointIdentity {
  const file = /^sqlite:(?:\/\/)?([^?]*)/i.exec(url)?.[1];
  if (file !== undefined) return { database: resolve(baseDir, percentDecode(file)) };

  const { server, path } = addressOf(url, POSTGRES.test(url) ? 5432 : 3306);
  // These parameters replace parts of the URL, or decide which table a name means.
  const params = new URLSearchParams(/\?(.*)/s.exec(url)?.[1]);
  const overrides = ["host", "port", "socket"].flatMap((name) => params.get(name) ?? []);
  return {
    // Two systems on one host have the same address once their default ports are omitted.
    system: POSTGRES.test(url) ? "postgres" : "mysql",
    server: [server, ...overrides].join(":"),
    database: params.get("dbname") ?? path,
    schema: /search_path=(\S+)/.exec(params.get("options") ?? "")?.[1],
  };
}

/** For `CheckpointOptions.location`. */
export function databaseLocation(url: string, baseDir: string): string {
  const { system, server, database, schema } = databaseIdentity(url, baseDir);
  return [server && `${system}://${server}`, database, schema].filter((part) => part !== undefined).join("/");
}

/** A table's name without PostgreSQL's default schema. */
export function plainTable(table: string, url: string): string {
  return POSTGRES.test(url) && !url.includes("search_path") ? table.replace(/^public\./, "") : table;
}

/** Equal for two endpoints that name one table through the same address. */
export function tableLocation({ url, table }: SqlxConfig, baseDir: string): string {
  return `${databaseLocation(url, baseDir)} ${plainTable(table ?? "", url)}`;
}

/** Implements `EndpointCommands.identity` for a change stream. */
export function captureIdentity(
  {
    url,
    tables,
    publication,
  }: {
    readonly url: string;
    readonly tables?: string | readonly string[] | null | undefined;
    readonly publication?: unknown;
  },
  { baseDir }: { readonly baseDir: string },
): EndpointIdentity {
  return {
    ...databaseIdentity(url, baseDir),
    publication,
    tables: tables
      ?.toString()
      .split(",")
      .map((table) => plainTable(table.trim(), url))
      .sort(),
  };
}

export function identity(config: SqlxConfig, { baseDir }: { readonly baseDir: string }): EndpointIdentity {
  const { url, table, cursor_column, publication } = config;
  return {
    ...databaseIdentity(url, baseDir),
    table: table && plainTable(table, url),
    tableSchema: config.schema ?? undefined,
    cursor_column,
    publication,
    where: selectionTokens(config.where),
    statement: selectionTokens(config.query ?? config.insert_query ?? config.lookup_query),
  };
}

export function restartWarning(written: RawConfig): string | undefined {
  const hasPosition = (written["cursor_column"] ?? written["publication"]) != null;
  const isQueue = written["delete_after_read"] === true || (written["select_query"] ?? written["outbox_order"]) != null;
  if (hasPosition || isQueue) return undefined;

  const table = written["table"] == null ? "name one table or view, and " : "";
  return `without a cursor, each start reads all rows again; ${table}set cursor_column to a column whose values increase, such as id or updated_at`;
}
