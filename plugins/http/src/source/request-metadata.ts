import type { Request } from "@mqb/net/http-listener";
import type { DroppedHeaders } from "../wire/dropped-headers.ts";
import {
  decodeValue,
  isSensitive,
  METHOD,
  PATH,
  QUERY,
  SOURCE_PREFIX,
  TRAILER_PREFIX,
  VERSION,
} from "../wire/headers.ts";
import type { TlsInfo } from "./tls-info.ts";

const COOKIE_SEPARATORS: ReadonlyMap<string, string> = new Map([
  ["cookie", "; "],
  ["set-cookie", "\n"],
]);

/** Metadata that the listener sets. Headers with these names are ignored. */
const RESERVED: ReadonlySet<string> = new Set([
  METHOD,
  PATH,
  QUERY,
  VERSION,
  "http_status_code",
  "http_stream_end",
  "http_stream_error",
  "http_stream_format",
  "http_stream_id",
  "http_stream_index",
  "tls_cipher_suite",
  "tls_protocol_version",
]);

/**
 * Builds the metadata of a request: lowercase headers, method, path and query. A repeated header keeps its last value,
 * and a value that is not UTF-8 is omitted. Credentials go under `mqb.src.`, which sinks never write.
 */
export function requestMetadata(
  request: Request,
  tls: TlsInfo | undefined,
  dropped: DroppedHeaders,
): Map<string, string> {
  const metadata = new Map<string, string>();
  addRaw(metadata, request.rawHeaders, "", dropped);
  if (request.rawTrailers.length > 0) addRaw(metadata, request.rawTrailers, TRAILER_PREFIX, dropped);
  const { path, query } = targetOf(request.url ?? "/");
  metadata.set(METHOD, request.method ?? "GET");
  metadata.set(PATH, path);
  metadata.set(QUERY, query);
  metadata.set(VERSION, request.httpVersionMajor === 2 ? "HTTP/2.0" : `HTTP/${request.httpVersion}`);
  if (tls) {
    metadata.set("tls_cipher_suite", tls.cipher);
    metadata.set("tls_protocol_version", tls.protocol);
  }
  return metadata;
}

function addRaw(metadata: Map<string, string>, raw: readonly string[], prefix: string, dropped: DroppedHeaders): void {
  for (let i = 0; i < raw.length; i += 2) {
    let name = raw[i]!.toLowerCase();
    if (name.startsWith(":")) {
      if (name !== ":authority") continue;
      name = "host";
    }
    if (name.startsWith(SOURCE_PREFIX) || name.startsWith(TRAILER_PREFIX) || RESERVED.has(name)) continue;
    const value = decodeValue(raw[i + 1]!);
    if (value === undefined) {
      dropped.notText(name);
      continue;
    }
    const key = isSensitive(name) ? `${SOURCE_PREFIX}http_${name}` : prefix + name;
    const previous = metadata.get(key);
    const separator = previous === undefined ? undefined : COOKIE_SEPARATORS.get(name);
    if (previous !== undefined && previous !== value && separator === undefined) dropped.repeated(name);
    metadata.set(key, separator === undefined ? value : previous + separator + value);
  }
}

/** Splits a request target in origin or absolute form. */
export function targetOf(target: string): { readonly path: string; readonly query: string } {
  const rest = target.startsWith("/") ? target : target.replace(/^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i, "");
  const queryStart = rest.indexOf("?");
  if (queryStart < 0) return { path: rest === "" ? "/" : rest, query: "" };
  return { path: queryStart === 0 ? "/" : rest.slice(0, queryStart), query: rest.slice(queryStart + 1) };
}
