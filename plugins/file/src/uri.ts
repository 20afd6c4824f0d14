import type { EndpointUri, SchemeDefinition } from "@mqb/core/plugin";
import { fileErrors } from "./errors.ts";
import { codecOfPath, formatOfPath, isJsonLinesPath } from "./extensions.ts";

/** Bare paths are not bound to the defaults of mq-bridge, so nulls and nested objects survive a round trip. */
const LOSSLESS_CSV = { input: { null: "" }, output: { nested: "json" } } as const;

/** `file:name`, `file:/abs/name`, `file:///abs/name`. The extension sets `compression`, and for a bare path also `format`. */
export const fileScheme: SchemeDefinition = {
  endpoint: "file",
  config(uri, side) {
    const path = pathOf(uri);
    const given = (param: string): boolean => uri.params.some(([name]) => name === param);
    const format = uri.bare && !given("format") ? formatOfPath(path) : {};
    const columnCodec = format.format === "parquet" && side === "output" ? "zstd" : undefined;
    const compression = given("compression") ? undefined : (codecOfPath(path) ?? columnCodec);
    const isCsv =
      uri.bare && (format.format === "csv" || uri.params.some(([name, value]) => name === "format" && value === "csv"));
    const csv = isCsv ? { csv: { ...format.csv, ...LOSSLESS_CSV[side] } } : {};
    const lines = side === "output" && format.format === "raw" && isJsonLinesPath(path) && { single_line_json: true };
    return { path, ...format, ...csv, ...lines, ...(compression === undefined ? {} : { compression }) };
  },
  uri(config) {
    const { path, compression } = config as { readonly path?: unknown; readonly compression?: unknown };
    if (typeof path !== "string") return undefined;
    // The name would set a codec that the configuration does not have.
    const isPlain = compression === undefined && codecOfPath(path) !== undefined;
    const body = path.replace(/[%?#]/g, encodeURIComponent);
    return {
      scheme: "file",
      body: path.startsWith("/") ? `//${body}` : body,
      params: isPlain ? [["compression", "none"]] : [],
    };
  },
};

function pathOf(uri: EndpointUri): string {
  let body = uri.body;
  if (body.startsWith("//")) {
    const slash = body.indexOf("/", 2);
    const host = slash < 0 ? body.slice(2) : body.slice(2, slash);
    if (host !== "" && host !== "localhost" && host !== ".") {
      // A user and a password may stand before the host, with any character in them.
      throw fileErrors.REMOTE_HOST({ host: /^[^/:]*/.exec(body.slice(Math.max(1, body.lastIndexOf("@")) + 1))![0] });
    }
    if (slash < 0) throw fileErrors.NO_PATH({ uri: `file:${body}` });
    // `file://./name` is a relative path, as the original takes it.
    body = host === "." ? `.${body.slice(slash)}` : body.slice(slash);
  }
  const path = decode(body);
  if (path === "" || path === "/") throw fileErrors.NO_PATH({ uri: `file:${uri.body}` });
  return path;
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
