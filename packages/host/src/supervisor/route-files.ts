import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { ConfiguredRoute } from "@mqb/config";
import { isMap, type Registry } from "@mqb/core";
import { readTls, type TlsConfig } from "@mqb/net";
import { filesNamedBy } from "../configuration/references.ts";
import { hasListener } from "../configuration/plan.ts";
import { versionOf, type WatchedFile } from "./file-watcher.ts";

const MAX_HASHED_BYTES = 1024 * 1024;

/** The part of the `atRest` service that loads a key, and throws if it is invalid. */
interface KeyLoader {
  open(settings: { cipher: string; key_id: string; key: string }, baseDir: string): unknown;
}

/** The files that a route reads when it starts, such as secrets, schemas and the certificates of clients. */
export class RouteFiles {
  readonly watched: WatchedFile[] = [];
  /** The named endpoints that the route refers to. */
  readonly endpointNames = new Set<string>();
  /** By absolute path. */
  private readonly digests = new Map<string, string>();
  private readonly tlsBlocks: TlsConfig[] = [];
  private readonly encryptionKeys: unknown[] = [];
  private readonly baseDir: string;

  constructor(
    { config, plan, expansion }: ConfiguredRoute,
    endpoints: Readonly<Record<string, unknown>>,
    baseDir: string,
  ) {
    this.baseDir = baseDir;
    const visit = (value: unknown, key: string, isListener: boolean): void => {
      // A listener renews its certificate without a restart.
      if (/^tls\b/.test(key) && isListener) return;
      if (isMap(value)) this.collect(key, value);
      if (Array.isArray(value))
        for (const item of value) visit(item, key, isListener && key !== "middlewares" && key !== "steps");
      else if (isMap(value)) for (const [name, member] of Object.entries(value)) visit(member, name, isListener);
      if (typeof value !== "string") return;
      if (key === "ref" && Object.hasOwn(endpoints, value) && !this.endpointNames.has(value)) {
        this.endpointNames.add(value);
        visit(endpoints[value], "", isListener);
      }
      for (const file of filesNamedBy(key, value)) this.watch(resolve(baseDir, file));
    };
    if (!plan) return;

    // Only the written route has its `${file:…}` references, and only the expanded one has the options of its URIs.
    // The handler is omitted, because a change to a file must not make a running process load code.
    for (const route of [config, expansion?.config].filter(isMap)) {
      for (const key of ["output", "to", "steps", "dead_letter"]) visit(route[key], "", false);
      for (const key of ["input", "from"]) visit(route[key], "", hasListener(plan));
    }
  }

  /**
   * Whether the content of a file has changed.
   * @throws If so, but a file is missing or a certificate or key is unusable, so that the route could not start again.
   */
  async haveChanged(registry: Pick<Registry, "service">): Promise<boolean> {
    const changed = [...this.digests.keys()].filter((path) => digestOf(path) !== this.digests.get(path));
    if (changed.length === 0) return false;
    for (const path of changed) statSync(path);
    for (const tls of this.tlsBlocks) {
      // A `cert_file` without a key is not PEM.
      const block = { ...tls, cert_file: tls.key_file && tls.cert_file, required: true, accept_invalid_certs: true };
      await readTls(block, { baseDir: this.baseDir, path: "tls", role: "client" });
    }
    const loader = (registry.service as (name: string) => KeyLoader | undefined)("atRest");
    for (const key of this.encryptionKeys)
      if (typeof key === "string" && filesNamedBy("key", key).length > 0)
        loader?.open({ cipher: "aes256gcm", key_id: "default", key }, this.baseDir);
    return true;
  }

  private watch(path: string): void {
    if (this.digests.has(path)) return;
    this.watched.push([path, versionOf(path)]);
    this.digests.set(path, digestOf(path));
  }

  /** Records the blocks whose files `haveChanged` validates. */
  private collect(name: string, block: Readonly<Record<string, unknown>>): void {
    if (name === "tls") this.tlsBlocks.push(block as TlsConfig);
    if (name === "encryption") this.encryptionKeys.push(block["key"], ...Object.values(block["decrypt_keys"] ?? {}));
  }
}

/** A pipe is not read, because it can be read only once. */
function digestOf(path: string): string {
  try {
    const stats = statSync(path);
    if (!stats.isFile()) return "";
    if (stats.size > MAX_HASHED_BYTES) return versionOf(path);
    return createHash("sha256").update(readFileSync(path)).digest("hex");
  } catch {
    return "";
  }
}
