import { collectNames, collectStorePath, emptyNames, type Names } from "../names.ts";
import { parseLiteral } from "./literal.ts";
import { type ParsedUri, parseUri } from "./parse.ts";

const MAX_DEPTH = 32;
/** Matches a possible endpoint: a URI, `-` or a path. */
const ENDPOINT = /^(?:[a-z][a-z0-9+._-]*:|-$|-[?|]|[^?\s]*[./])/i;

/** The names used by a URI and its nested URIs, so that a host imports only the plugins it needs. */
export function namesInUri(uri: ParsedUri, side: "input" | "output"): Names {
  const names = emptyNames();
  const visit = (current: ParsedUri, depth: number): void => {
    names.schemes.add(current.scheme);
    names.endpoints.add(current.scheme).add(current.scheme.replaceAll("-", "_"));
    // An HTTP source is a download unless it listens. The side of a nested URI is not known yet.
    if (/^https?$/.test(current.scheme) && (side === "input" || depth > 0)) names.endpoints.add("download");
    const params = [...current.params];
    for (const middleware of current.middlewares) {
      names.middlewares.add(middleware.name);
      params.push(...middleware.params);
      if (middleware.name === "filter") names.expressions = true;
    }
    for (const [name, value] of params) {
      if (/^(?:when|expression|compute)(?:$|\.)/.test(name)) names.expressions = true;
      // The middleware's plugin also provides file encryption.
      if (name.split(".", 1)[0] === "encryption") names.middlewares.add("encryption");
      collectStorePath(name.slice(name.lastIndexOf(".") + 1), value, names);
      collectNames(parseLiteral(value) ?? {}, names);
      if (depth > MAX_DEPTH || !ENDPOINT.test(value)) continue;
      const inner = tryParseUri(value, side);
      if (!inner) continue;
      names.stores.add(inner.scheme);
      visit(inner, depth + 1);
    }
  };
  visit(uri, 0);
  return names;
}

/** Returns undefined for an invalid URI. */
function tryParseUri(text: string, side: "input" | "output"): ParsedUri | undefined {
  try {
    return parseUri(text, side);
  } catch {
    return undefined;
  }
}
