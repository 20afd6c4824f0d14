import type { EndpointUri, SchemeDefinition } from "@mqb/core/plugin";

/** Fields that select how a sink writes, which turns off the defaults of a URI. */
const EXPLICIT = ["insert_query", "lookup_query", "auto_create_table"];

/**
 * Maps `postgres://host/db?table=orders` to the `sqlx` endpoint. Unknown parameters stay on the connection URL. An output
 * creates its table and writes fields to columns by default.
 */
export function sqlScheme(scheme: string): SchemeDefinition {
  return {
    endpoint: "sqlx",
    driverParams: "url",
    config({ body, params }: EndpointUri, side) {
      const url = `${scheme}:${body}`;
      if (side === "input" || params.some(([name]) => EXPLICIT.includes(name))) return { url };
      return { url, columns: "detect", auto_create_table: true };
    },
    uri(config, side) {
      const fields = config as Readonly<Record<string, unknown>>;
      const url = splitUrl(fields["url"]);
      if (url?.scheme !== scheme) return undefined;
      const { body, params } = url;
      const isExplicit = fields["insert_query"] != null || fields["lookup_query"] != null;
      const usesDefaults = fields["auto_create_table"] === true && fields["columns"] != null;
      if (side === "output" && !isExplicit && !usesDefaults)
        params.push(["auto_create_table", JSON.stringify(fields["auto_create_table"] ?? fields["table"] == null)]);
      return { scheme, body, params };
    },
  };
}

/**
 * Maps `postgres-cdc://host/db?tables=public.*` to a CDC endpoint. Unknown parameters stay on the connection URL.
 * @param urlSchemes The schemes of the connection URL, the preferred one first.
 */
export function cdcScheme(endpoint: string, scheme: string, urlSchemes: readonly string[]): SchemeDefinition {
  return {
    endpoint,
    driverParams: "url",
    config: ({ body }: EndpointUri) => ({ url: `${urlSchemes[0]}:${body}` }),
    uri(config) {
      const url = splitUrl((config as { readonly url?: unknown }).url);
      return url && urlSchemes.includes(url.scheme) ? { ...url, scheme } : undefined;
    },
  };
}

function splitUrl(url: unknown): { scheme: string; body: string; params: [string, string][] } | undefined {
  const [, scheme, body, query] = typeof url === "string" ? (/^([a-z]+):([^?]*)(?:\?(.*))?$/is.exec(url) ?? []) : [];
  if (scheme === undefined || body === undefined) return undefined;
  return { scheme: scheme.toLowerCase(), body, params: [...new URLSearchParams(query ?? "")] };
}
