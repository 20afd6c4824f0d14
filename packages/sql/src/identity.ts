import { resolve } from "node:path";
import { percentDecode } from "@mqb/core/plugin";
import {
  addressOf,
  type EndpointIdentity,
  type IdentityContext,
  type RawConfig,
  selectionTokens,
} from "@mqb/sdk/commands";
import type { SqlxConfig } from "./options/config.ts";
import type { Dialect } from "./contract/dialect.ts";
import { dialectFor } from "./connection/database.ts";

type Context = Pick<IdentityContext, "baseDir" | "service">;

/** The path in the URL of a database file, as in `sqlite://data/shop.db`. */
export function filePathOf(url: string): string {
  return percentDecode(/:(?:\/\/)?([^?]*)/.exec(url)?.[1] ?? "");
}

/** The server and name of a database, or the absolute path of its file. */
export function databaseIdentity(url: string, dialect: Dialect, baseDir: string): EndpointIdentity {
  if (dialect.defaultPort === undefined) return { database: resolve(baseDir, filePathOf(url)) };

  const { server, path } = addressOf(url, dialect.defaultPort);
  // These parameters replace parts of the URL, or decide which table a name means.
  const params = new URLSearchParams(/\?(.*)/s.exec(url)?.[1]);
  const overrides = ["host", "port", "socket"].flatMap((name) => params.get(name) ?? []);
  return {
    // Two systems on one host have the same address once their default ports are omitted.
    system: dialect.name,
    server: [server, ...overrides].join(":"),
    database: params.get("dbname") ?? path,
    schema: /search_path=(\S+)/.exec(params.get("options") ?? "")?.[1],
  };
}

/** For `CheckpointOptions.location`. */
export function databaseLocation(url: string, dialect: Dialect, baseDir: string): string {
  const { system, server, database, schema } = databaseIdentity(url, dialect, baseDir);
  return [server && `${system}://${server}`, database, schema].filter((part) => part !== undefined).join("/");
}

/** A table's name without the default schema. */
export function plainTable(table: string, url: string, { namespaces, defaultSchema }: Dialect): string {
  const prefix = `${defaultSchema}.`;
  const isDefault = namespaces === "schemas" && table.startsWith(prefix) && !url.includes("search_path");
  return isDefault ? table.slice(prefix.length) : table;
}

/** Equal for two endpoints that name one table through the same address. */
export function tableLocation({ url, table }: SqlxConfig, { baseDir, service }: Context): string {
  const dialect = dialectFor(url, service);
  return `${databaseLocation(url, dialect, baseDir)} ${plainTable(table ?? "", url, dialect)}`;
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
  { baseDir, service }: Context,
): EndpointIdentity {
  const dialect = dialectFor(url, service);
  return {
    ...databaseIdentity(url, dialect, baseDir),
    publication,
    tables: tables
      ?.toString()
      .split(",")
      .map((table) => plainTable(table.trim(), url, dialect))
      .sort(),
  };
}

export function identity(config: SqlxConfig, { baseDir, service }: Context): EndpointIdentity {
  const { url, table, cursor_column, publication } = config;
  const dialect = dialectFor(url, service);
  return {
    ...databaseIdentity(url, dialect, baseDir),
    table: table && plainTable(table, url, dialect),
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
