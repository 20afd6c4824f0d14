import {
  csvOfUri,
  formatOfPath,
  hasVaryingExtension,
  patternAsTarget,
  rollingFields,
  withFolderFormat,
  withFormatParams,
} from "@mqb/dataset";
import { codecOfPath, type ExtensionOptions, isJsonLinesPath } from "@mqb/formats";
import { type EndpointUri, errors, percentDecode, type SchemeDefinition } from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";

const FOLDER_PARAMS = ["extension", ...Object.keys(rollingFields)];

/** `file:name`, `file:/abs/name`, `file:///abs/name`. The extension sets `compression`, and for a bare path also `format`. */
export const fileScheme: SchemeDefinition = {
  endpoint: "file",
  rewrite: (uri, side) => withFormatParams(uri, side, uri.bare === true),
  config(uri, side) {
    const path = uri.bare && side === "output" ? pathOf(uri).replace(/^\.\.?$/, "$&/") : pathOf(uri);
    const param = (wanted: string): string | undefined => uri.params.find(([key]) => key === wanted)?.[1];
    const hasParam = (key: string): boolean => param(key) !== undefined;
    const infers = uri.bare === true && !hasParam("format");
    if (infers && side === "input" && !isDevice(path) && hasVaryingExtension(path)) return { path, infer_format: true };
    if (uri.bare && side === "output" && path.replace(/\$\{.*?\}/g, "").includes("*")) throw patternAsTarget(path);
    const compression = param("compression");
    const nameCodec = compression === undefined && codecOfPath(path.replace(/\/$/, ""));
    const isFolder = side === "output" && (path.endsWith("/") || FOLDER_PARAMS.some(hasParam));
    const implied: RawConfig = isFolder
      ? withFolderFormat({ path, extension: param("extension"), ...(compression && { compression }) }, uri, infers)
      : { path, ...optionsOfName(path, infers), ...(nameCodec && { compression: nameCodec }) };

    const csv = uri.bare ? csvOfUri(implied, uri.params, side) : {};
    const isParquet = implied["format"] === "parquet" || (path.endsWith("/") && param("format") === "parquet");
    const columnCodec = isParquet && side === "output" && { compression: "zstd" };
    return { ...columnCodec, ...implied, ...csv };
  },
};

function optionsOfName(path: string, infers: boolean): RawConfig {
  const format: Partial<ExtensionOptions> = infers ? impliedFormat(path) : {};
  const lines = format.format === "raw" && isJsonLinesPath(path) && { single_line_json: true };
  return { ...format, ...lines };
}

/** Whether `path` names a standard stream, a file descriptor or `/dev/null`. */
function isDevice(path: string): boolean {
  return /^\/dev\/(?:std(?:in|out|err)|null|fd\/\d+)$/.test(path);
}

/** Devices and pipes carry one payload per line. */
function impliedFormat(path: string): ExtensionOptions {
  return isDevice(path) ? { format: "raw" } : formatOfPath(path);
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
