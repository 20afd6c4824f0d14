import { resolve } from "node:path";
import { percentDecode, storeScheme } from "@mqb/sdk";
import type { DeduplicationSettings } from "./config.ts";
import { invalidConfig, invalidStore } from "./errors.ts";

/** The configured key store. */
export type StoreLocation =
  | { readonly kind: "memory"; readonly name: string; readonly maxKeys: number | undefined }
  | { readonly kind: "folder"; readonly path: string; readonly durable: boolean }
  /** A state store that other processes use as well. */
  | { readonly kind: "shared"; readonly url: string };

/** Parses `store` or `sled_path`. Throws a `config` error if it is invalid. */
export function parseLocation(
  { store, sled_path: sledPath }: DeduplicationSettings,
  route: string,
  baseDir: string,
): StoreLocation {
  if (store != null && sledPath != null)
    throw invalidConfig("store and sled_path cannot be combined", { hint: "keep one of them" });
  if (sledPath != null) return { kind: "folder", path: resolve(baseDir, sledPath), durable: false };
  if (store == null)
    throw invalidConfig("deduplication requires store or sled_path", {
      hint: "write store: memory:// or store: file:///var/lib/mqb/dedup",
    });
  const scheme = storeScheme(store);
  switch (scheme) {
    case "memory":
      return parseMemory(store, route);
    case undefined:
    case "file":
    case "sled":
      return folder(store, scheme, baseDir);
    default:
      return { kind: "shared", url: store };
  }
}

function parseMemory(url: string, route: string): StoreLocation {
  const { body, params } = parse(url, ["max_keys"]);
  const maxKeys = params.get("max_keys");
  if (maxKeys !== undefined && !/^[1-9][0-9]{0,9}$/.test(maxKeys)) {
    throw invalidStore(url, `max_keys is "${maxKeys}", not an integer of at least 1`);
  }
  const name = body.replace(/^\/\//, "");
  return {
    kind: "memory",
    name: name === "" ? route : name,
    maxKeys: maxKeys === undefined ? undefined : Number(maxKeys),
  };
}

function folder(url: string, scheme: string | undefined, baseDir: string): StoreLocation {
  const { body, params } = parse(url, ["durable"]);
  const durable = params.get("durable") ?? "false";
  if (durable !== "true" && durable !== "false") {
    throw invalidStore(url, `durable is "${durable}", not true or false`);
  }
  const host = scheme === "file" ? /^\/\/([^/]+)/.exec(body)?.[1] : undefined;
  if (host !== undefined && host !== "localhost") {
    throw invalidStore(url, `"${host}" would be a host; write file:///… with an absolute path`);
  }
  const path = body.replace(host === undefined ? /^\/\// : /^\/\/localhost/, "");
  if (path === "") throw invalidStore(url, "it names no folder");
  return {
    kind: "folder",
    path: resolve(baseDir, scheme === undefined ? path : percentDecode(path)),
    durable: durable === "true",
  };
}

function parse(url: string, known: readonly string[]): { body: string; params: ReadonlyMap<string, string> } {
  const at = url.indexOf("?");
  const head = at < 0 ? url : url.slice(0, at);
  const params = new Map(new URLSearchParams(at < 0 ? "" : url.slice(at + 1)));
  for (const name of params.keys()) {
    if (known.includes(name)) continue;
    throw invalidStore(url, `unknown parameter "${name}"; it takes: ${known.join(", ")}`);
  }
  return { body: head.replace(/^[a-z][a-z0-9+.-]+:/i, ""), params };
}

/** Returns the key folder of a valid configuration, or undefined for other stores. */
export function folderOf(settings: DeduplicationSettings, route: string, baseDir: string): string | undefined {
  const location = parseLocation(settings, route, baseDir);
  return location.kind === "folder" ? location.path : undefined;
}
