import type { EndpointUri, SchemeDefinition, Side } from "@mqb/core/plugin";
import { percentDecode } from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";

/** The defaults of an output that is a URI, or is configured under the name of its database, given the fields that it sets. */
export function outputDefaults(fields: readonly string[]): RawConfig {
  const hasStatement = fields.includes("insert_query") || fields.includes("lookup_query");
  return hasStatement ? {} : { columns: "detect", auto_create_table: true };
}

/**
 * Maps `postgres://host/db?table=orders` to the `sqlx` endpoint. `urlParams` stay on the connection URL. An output
 * creates its table and writes fields to columns by default.
 * @param snapshotScheme For a server: the scheme of its CDC endpoint. See `rewriteUri`.
 */
export function sqlScheme(scheme: string, urlParams: readonly string[], snapshotScheme?: string): SchemeDefinition {
  return {
    endpoint: "sqlx",
    driverParams: "url",
    driverParamNames: () => urlParams,
    rewrite: (uri, side) => (snapshotScheme === undefined ? uri : rewriteUri(uri, side, snapshotScheme)),
    config({ body, params }: EndpointUri, side) {
      const url = `${scheme}:${body}`;
      const fields = params.map(([name]) => name);
      // In a URI of mq-bridge, `auto_create_table` concerns a queue table.
      return side === "input" || fields.includes("auto_create_table") ? { url } : { url, ...outputDefaults(fields) };
    },
  };
}

/**
 * Accepts `/DATABASE/TABLE`, and `schema` as the qualifier of the named tables. For a target that names none, `schema` is
 * an option. On a server, `tables` selects a snapshot of the CDC endpoint.
 */
function rewriteUri(uri: EndpointUri, side: Side, snapshotScheme: string): EndpointUri {
  const paramOf = (wanted: string): string | undefined => uri.params.find(([name]) => name === wanted)?.[1];
  let params = [...uri.params];
  const [, database, inPath] = paramOf("table") ? [] : (/^(\/\/[^/]*\/[^/@]+)\/([^/@]+)$/.exec(uri.body) ?? []);
  const table = inPath === undefined ? paramOf("table") : percentDecode(inPath);
  const schema = paramOf("schema") ?? paramOf("currentSchema");
  const qualified = (name: string): string => (schema === undefined || name.includes(".") ? name : `${schema}.${name}`);
  const replace = (...added: [string, string][]): void => {
    params = [...params.filter(([name]) => !["schema", "currentSchema", added[0]![0]].includes(name)), ...added];
  };
  if (table !== undefined) {
    if (inPath !== undefined || schema !== undefined) replace(["table", qualified(table)]);
    return { ...uri, body: database ?? uri.body, params };
  }
  const tables = paramOf("tables") ?? (schema !== undefined && params.length === 1 ? "*" : undefined);
  if (side === "output" && schema !== undefined) replace(["schema", schema]);
  if (side === "output" || tables === undefined) return { ...uri, params };
  replace(["tables", tables.split(",").map(qualified).join()]);
  if (paramOf("consume") === undefined) params.push(["consume", "snapshot"]);
  return { scheme: snapshotScheme, body: uri.body, params };
}

/**
 * Maps `postgres-cdc://host/db?tables=public.*` to a CDC endpoint. `urlParams` stay on the connection URL.
 * @param urlScheme The scheme of the connection URL.
 */
export function cdcScheme(endpoint: string, urlScheme: string, urlParams: readonly string[]): SchemeDefinition {
  return {
    endpoint,
    driverParams: "url",
    driverParamNames: () => urlParams,
    config: ({ body }: EndpointUri) => ({ url: `${urlScheme}:${body}` }),
  };
}
