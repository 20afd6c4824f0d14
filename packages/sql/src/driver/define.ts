import { existsSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { resolve } from "node:path";
import type { Plugin } from "@mqb/core/plugin";
import { API_VERSION, definePlugin } from "@mqb/sdk";
import { addressOf } from "@mqb/sdk/commands";
import { PRIVATE_MODES } from "@mqb/sdk/unstable";
import type { Dialect } from "../contract/dialect.ts";
import type { SqlDriver } from "../contract/driver.ts";
import { sqlx } from "../endpoint.ts";
import { invalidConfig } from "../errors.ts";
import { filePathOf } from "../identity.ts";
import { SQL_CONTROL_KEYS } from "../metadata.ts";
import { sqlScheme } from "../options/uri.ts";
import { databaseOn } from "./database.ts";
import type { DriverDefinition } from "./definition.ts";
import { Session } from "./session.ts";

const POOL_OPTIONS = [
  "max_connections",
  "min_connections",
  "acquire_timeout_ms",
  "response_timeout_ms",
  "idle_timeout_ms",
  "max_lifetime_ms",
  "test_before_acquire",
] as const;
const UNSUPPORTED_OPTIONS = [
  "tls",
  "delete_after_read",
  "outbox_order",
  "insert_query",
  "lookup_query",
  "advance_sequences",
] as const;

/**
 * Creates the plugin for a SQL database. Its URLs then work in the `sqlx` endpoint and in `mqb copy`: mqb reads tables, queries
 * and cursors, creates and widens tables, and inserts, upserts or replaces rows.
 * @example
 * export default defineSqlDriver({ name: "mqb-plugin-duckdb", scheme: "duckdb", connect, classify, columnType });
 */
export function defineSqlDriver(definition: DriverDefinition): Plugin {
  const { name, scheme, urlParameters = [] } = definition;
  // The aliases are the names of other databases.
  const { aliases: _, ...endpoint } = sqlx;
  return definePlugin({
    name,
    apiVersion: API_VERSION,
    endpoints: { sqlx: endpoint },
    schemes: { [scheme]: sqlScheme(scheme, urlParameters) },
    controlMetadata: SQL_CONTROL_KEYS,
    services: { [`sql:${scheme}`]: driverOf(definition) },
  });
}

function driverOf(definition: DriverDefinition): SqlDriver {
  const { scheme, defaultPort, urlParameters = [], ignoresCase } = definition;
  const dialect: Dialect = { name: scheme, defaultPort, tableCase: ignoresCase ? "insensitive" : "sensitive" };
  const isFile = defaultPort === undefined;

  const target = (url: string): string => {
    if (isFile) return `${scheme}://${filePathOf(url)}`;
    const { server, path } = addressOf(url);
    return `${scheme}://${server}/${path}`;
  };

  return {
    dialect,
    target,
    unused: isFile ? [...POOL_OPTIONS, "username", "password"] : POOL_OPTIONS,
    unsupported: definition.upsert ? UNSUPPORTED_OPTIONS : [...UNSUPPORTED_OPTIONS, "key", "on_conflict"],
    validateUrl(url) {
      if (isFile && ["", ":memory:"].includes(filePathOf(url))) return "it names no file";
      const parameters = [...new URLSearchParams(/\?(.*)/s.exec(url)?.[1]).keys()];
      const unknown = parameters.find((name) => !urlParameters.includes(name));
      return unknown === undefined ? undefined : `unknown parameter "${unknown}"`;
    },
    wouldCreate: ({ url, create }, baseDir) => isFile && create && !existsSync(resolve(baseDir, filePathOf(url))),
    async connect({ url, username, password, create }, context) {
      const readOnly = context.readOnly === true;
      const path = isFile ? resolve(context.baseDir, filePathOf(url)) : undefined;
      const isNew = path !== undefined && !existsSync(path);
      if (isNew && (!create || readOnly)) throw invalidConfig(`there is no database file ${path}`);
      if (path !== undefined && !readOnly) context.assertWritable?.(path);

      const session = new Session(definition, { url, path, username, password, readOnly }, target(url));
      // The first use connects, so a wrong address fails at startup.
      await session.use(async () => {
        if (isNew && context.storesDeadLetters) await chmod(path, PRIVATE_MODES.file);
      });
      return databaseOn(session, dialect);
    },
  };
}
