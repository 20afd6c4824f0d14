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
      const { url } = fields;
      const [, written, body, query] =
        typeof url === "string" ? (/^([a-z]+):([^?]*)(?:\?(.*))?$/is.exec(url) ?? []) : [];
      if (written?.toLowerCase() !== scheme || body === undefined) return undefined;
      const params: [string, string][] = [...new URLSearchParams(query ?? "")];
      const isExplicit = fields["insert_query"] != null || fields["lookup_query"] != null;
      const usesDefaults = fields["auto_create_table"] === true && fields["columns"] != null;
      if (side === "output" && !isExplicit && !usesDefaults)
        params.push(["auto_create_table", JSON.stringify(fields["auto_create_table"] ?? fields["table"] == null)]);
      return { scheme, body, params };
    },
  };
}
