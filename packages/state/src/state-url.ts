import { storeScheme } from "@mqb/core/plugin";
import { stateErrors } from "./errors.ts";

/** A store URL without its scheme, split at the `?`. */
export interface StateUrl {
  readonly body: string;
  readonly params: ReadonlyMap<string, string>;
}

/** Parses a store URL. Throws a `config` error for a parameter that is not in `known`. */
export function parseStateUrl(url: string, known: readonly string[]): StateUrl {
  const [head, query = ""] = splitOnce(url.replace(/^[a-z][a-z0-9+.-]*:/i, ""), "?");
  const params = new Map(new URLSearchParams(query));
  for (const name of params.keys()) {
    if (known.includes(name)) continue;
    const supported = known.length > 0 ? `it takes: ${known.join(", ")}` : "it takes none";
    throw stateErrors.INVALID_URL({ url, reason: `unknown parameter "${name}"; ${supported}` });
  }
  return { body: head, params };
}

function splitOnce(text: string, separator: string): [string, string?] {
  const index = text.indexOf(separator);
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}

/** Whether the URL selects the memory or file store. Both have a single key space and ignore `StoreOptions`. */
export function isLocalStore(url: string): boolean {
  return ["file", "memory"].includes(storeScheme(url) ?? "file");
}
