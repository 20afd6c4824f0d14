import { codecOfPath, type ExtensionOptions, formatExtension, isJsonLinesPath } from "@mqb/formats";
import { type EndpointUri, errors, percentDecode, type SchemeDefinition } from "@mqb/sdk";
import { formatOfPath, isDevice, LOSSLESS_CSV } from "./extensions.ts";

/** `file:name`, `file:/abs/name`, `file:///abs/name`. The extension sets `compression`, and for a bare path also `format`. */
export const fileScheme: SchemeDefinition = {
  endpoint: "file",
  config(uri, side) {
    const path = pathOf(uri);
    const hasParam = (param: string): boolean => uri.params.some(([name]) => name === param);
    const infers = uri.bare === true && !hasParam("format");
    if (infers && side === "input" && !isDevice(path) && hasVaryingExtension(path)) return { path, infer_format: true };
    const format: Partial<ExtensionOptions> = infers ? formatOfPath(path) : {};
    const columnCodec = format.format === "parquet" && side === "output" ? "zstd" : undefined;
    const compression = hasParam("compression") ? undefined : (codecOfPath(path) ?? columnCodec);
    const isCsv =
      uri.bare && (format.format === "csv" || uri.params.some(([name, value]) => name === "format" && value === "csv"));
    const csv = isCsv ? { csv: { ...LOSSLESS_CSV[side], ...format.csv } } : {};
    const lines = side === "output" && format.format === "raw" && isJsonLinesPath(path) && { single_line_json: true };
    return { path, ...format, ...csv, ...lines, ...(compression === undefined ? {} : { compression }) };
  },
  uri(config) {
    const { path, compression } = config as { readonly path?: unknown; readonly compression?: unknown };
    if (typeof path !== "string") return undefined;
    // The extension would otherwise imply a codec that is not configured.
    const isPlain = compression === undefined && codecOfPath(path) !== undefined;
    const body = path.replace(/[%?#]/g, encodeURIComponent);
    return {
      scheme: "file",
      body: path.startsWith("/") ? `//${body}` : body,
      params: isPlain ? [["compression", "none"]] : [],
    };
  },
};

/** Whether `path` may be a directory, or is a pattern such as `in/*`, `*.csv*` or `*.{csv,json}`. */
function hasVaryingExtension(path: string): boolean {
  return path.endsWith("/") || /^$|[*?[\]{}]/.test(formatExtension(path));
}

function pathOf(uri: EndpointUri): string {
  let body = uri.body;
  if (body.startsWith("//")) {
    const slash = body.indexOf("/", 2);
    const host = slash < 0 ? body.slice(2) : body.slice(2, slash);
    if (host !== "" && host !== "localhost" && host !== ".") {
      // Omit credentials before the host, which may contain any character.
      const name = /^[^/:]*/.exec(body.slice(Math.max(1, body.lastIndexOf("@")) + 1))![0];
      throw errors.INVALID_URL(
        { target: "file", reason: `it names the host "${name}"; only local files can be opened` },
        { hint: "a relative path is written file:name, an absolute one file:///name" },
      );
    }
    if (slash < 0) throw missingPath(`file:${body}`);
    // As in mq-bridge, `file://./name` is a relative path.
    body = host === "." ? `.${body.slice(slash)}` : body.slice(slash);
  }
  const path = percentDecode(body);
  if (path === "" || path === "/") throw missingPath(`file:${uri.body}`);
  return path;
}

function missingPath(uri: string): Error {
  const hint = "write file:name, file:/abs/name or file:///abs/name";
  return errors.INVALID_URL({ target: "file", reason: `${uri} has no path` }, { hint });
}
