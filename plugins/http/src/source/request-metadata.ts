import { decodeValue } from "@mqb/net/http-client";
import type { Request } from "@mqb/net/http-listener";
import { acceptMetadata, unpackMetadata } from "@mqb/sdk";
import {
  addReceivedHeader,
  isCredentialName,
  isWebhookSignature,
  maskTokens,
  stripCredentials,
  WITHHELD_PREFIX,
} from "@mqb/sdk/unstable";
import { isForwarded } from "../wire/forwarded.ts";
import { type DroppedHeaders, METHOD, OWN_KEYS, PATH, QUERY, TRAILER_PREFIX, VERSION } from "../wire/headers.ts";
import type { SourceContext, TlsInfo } from "./context.ts";

const COOKIE_SEPARATORS: ReadonlyMap<string, string> = new Map([
  ["cookie", "; "],
  ["set-cookie", "\n"],
]);

/**
 * Builds the metadata of a request: lowercase headers, method, path and query. A repeated header keeps its last value,
 * and a value that is not UTF-8 is omitted. Credentials go under `mqb.src.`, which sinks never write.
 */
export function requestMetadata(
  request: Request,
  tls: TlsInfo | undefined,
  { dropped, settings }: Pick<SourceContext, "dropped" | "settings">,
): Map<string, string> {
  const metadata = new Map<string, string>();
  const add = (raw: readonly string[], prefix: string): void => {
    const headers = readHeaders(raw, dropped);
    if (settings.trustsMetadata) unpackMetadata(headers, isCredentialName);
    for (const [name, value] of acceptMetadata(headers, settings.trustsMetadata)) {
      if (name.startsWith(TRAILER_PREFIX) || OWN_KEYS.has(name) || settings.required?.names.includes(name)) continue;
      if (settings.omitted.has(name)) continue;
      if (settings.forwarded && !isForwarded(name.toLowerCase(), settings.forwarded)) continue;
      addReceivedHeader(metadata, name, value, prefix + name);

      // Pass a webhook's signature on, so that a consumer can verify it. A listener that verifies signatures itself withholds
      // them, because anyone who has the body and its signature could send the request again.
      const isForConsumer = !settings.signature && isWebhookSignature(name) && stripCredentials(name, value) === value;
      if (isForConsumer) metadata.set(prefix + name, value);
    }
  };
  add(request.rawHeaders, "");
  if (request.rawTrailers.length > 0) add(request.rawTrailers, TRAILER_PREFIX);
  const { path, query } = targetOf(request.url ?? "/");
  metadata.set(METHOD, request.method ?? "GET");
  metadata.set(PATH, path);
  metadata.set(QUERY, query);
  withholdFromTarget(metadata, path, query, dropped);
  metadata.set(VERSION, request.httpVersionMajor === 2 ? "HTTP/2.0" : `HTTP/${request.httpVersion}`);
  if (tls) {
    metadata.set("tls_cipher_suite", tls.cipher);
    metadata.set("tls_protocol_version", tls.protocol);
  }
  return metadata;
}

function withholdFromTarget(metadata: Map<string, string>, path: string, query: string, dropped: DroppedHeaders): void {
  // A token in the path is masked, because a proxy would send a message without a path to the wrong resource.
  if (stripCredentials(PATH, path) === undefined) {
    metadata.set(PATH, maskTokens(path)).set(`${WITHHELD_PREFIX}path`, path);
  }

  const stripped = stripCredentials(QUERY, query) ?? "";
  if (stripped === query) return;
  metadata.set(QUERY, stripped).set(`${WITHHELD_PREFIX}query`, query);
  dropped.withheld(
    `credentials in a query are removed from ${QUERY}; the whole query is in ${WITHHELD_PREFIX}query, and an http output sends it if forward_headers names ${QUERY}`,
  );
}

function readHeaders(raw: readonly string[], dropped: DroppedHeaders): Map<string, string> {
  const headers = new Map<string, string>();
  for (let i = 0; i < raw.length; i += 2) {
    let name = raw[i]!.toLowerCase();
    if (name.startsWith(":")) {
      if (name !== ":authority") continue;
      name = "host";
    }
    const value = decodeValue(raw[i + 1]!);
    if (value === undefined) {
      dropped.notText(name);
      continue;
    }
    const previous = headers.get(name);
    const separator = previous === undefined ? undefined : COOKIE_SEPARATORS.get(name);
    if (previous !== undefined && previous !== value && separator === undefined) dropped.repeated(name);
    headers.set(name, separator === undefined ? value : previous + separator + value);
  }
  return headers;
}

/** Splits a request target in origin or absolute form. */
export function targetOf(target: string): { readonly path: string; readonly query: string } {
  const rest = target.startsWith("/") ? target : target.replace(/^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i, "");
  const queryStart = rest.indexOf("?");
  if (queryStart < 0) return { path: rest === "" ? "/" : rest, query: "" };
  return { path: queryStart === 0 ? "/" : rest.slice(0, queryStart), query: rest.slice(queryStart + 1) };
}
