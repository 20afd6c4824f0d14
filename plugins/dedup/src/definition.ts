import { randomBytes } from "node:crypto";
import { realpath } from "node:fs/promises";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  defineMiddleware,
  diagnosticOf,
  type InputCapabilities,
  inputStage,
  type Message,
  type MessageEffects,
  type MiddlewareContext,
  type Stage,
  sessionKey,
  StoredFormat,
  templateParts,
} from "@mqb/sdk";
import type { StepRequest } from "@mqb/sdk/commands";
import { FieldWatch, templateReferences } from "@mqb/sdk/unstable";
import { type DeduplicationSettings, deduplicationSchema } from "./config.ts";
import { errors, invalidConfig } from "./errors.ts";
import { KeyHash } from "./key/hash.ts";
import { KeyReader } from "./key/reader.ts";
import { asList, isConcatenated, parseKey } from "./key/template.ts";
import { KeyStore } from "./key-store.ts";
import { parseLocation, type StoreLocation } from "./location.ts";
import type { StoredReply } from "./log/log.ts";
import { openFolder } from "./log/open.ts";
import { Claims, KeyEncoder } from "./shared/claims.ts";
import { SharedDeduplicator } from "./shared/stage.ts";
import { Deduplicator } from "./stage.ts";
import { Table } from "./table/table.ts";

/** The keys in a store that processes share. */
const SHARED_FORMAT = new StoredFormat(1);

const COPY_TTL_SECONDS = 86_400;
/** Marks a memory store that belongs to one step, and ends with its run. */
const STEP_PREFIX = "mqb-step-";
const STEP_KEYS = sessionKey<KeyStore>("keys");
/** Set by `mqb test`, which starts without keys and stores none. */
const TEST = "mqb:test";
const ROW_PART = /^(?:payload(?::.*)?|metadata:mqb\.change\.(?:key|table|operation))$/s;
/** Keeps expiry times exact as doubles. */
const MAX_TTL_MS = 2 ** 52;

export const deduplication = defineMiddleware({
  description: "Drops messages whose key was seen before, within a time",
  schema: deduplicationSchema,
  aliases: ["dedup", "dedupe"],
  commands: {
    examples: [
      {
        description: "Keep the first record of each id",
        command: "mqb copy 'orders.jsonl|deduplication?key=id' unique.jsonl",
      },
    ],
    copy: copyDefaults,
    state: ({ store, sled_path }: DeduplicationSettings) => ({
      store: store ?? sled_path ?? undefined,
      consequence: "a duplicate that reaches another process is delivered again",
    }),
  },
  readOnly: true,
  effects: ({ key }) => ({ removesDuplicates: true, changeHazard: changeHazardOf(key) }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: inputStage(async (settings: DeduplicationSettings, context) => {
    const stage = await open(settings, context);
    if (context.fieldChecks?.columns !== "all") return stage;
    const references = [settings.key ?? []].flat().flatMap(templateReferences);
    return Object.assign(stage, { watch: FieldWatch.of("the key of deduplication", references, context) });
  }),
  // A stored key hides its message from the next run.
  inputCapabilities: (inner, { store }) => ({ ...inner, advances: inner.advances || !store?.startsWith("memory:") }),
  check,
});

/** Without a `key`, a copy compares whole payloads. It remembers the keys in memory. A route keeps them on disk. */
function copyDefaults(written: unknown, { state }: StepRequest): unknown {
  const options: Record<string, unknown> = {
    key: "${message:payload}",
    ttl_seconds: COPY_TTL_SECONDS,
    ...Object(written),
  };
  if ((options["sled_path"] ?? options["store"]) != null) return options;

  const { name, path } = state([options["key"]].flat());
  return { ...options, store: path ?? `memory:${STEP_PREFIX}${name}` };
}

async function open(settings: DeduplicationSettings, context: MiddlewareContext<InputCapabilities>): Promise<Stage> {
  const { key, ttl_seconds, replay_response } = settings;
  // Validate the key before opening anything.
  if (key != null) parseKey(key, process.env);
  const location = parseLocation(settings, context.route, context.baseDir);
  const ttlMs = Math.min(ttl_seconds * 1000, MAX_TTL_MS);
  if (location.kind === "shared") {
    const store = await context.openStore(location.url, { purpose: "dedup", namespace: context.route });
    try {
      await SHARED_FORMAT.checkEntries(`the deduplication store of route ${context.route}`, store);
    } catch (error) {
      await store.close();
      throw error;
    }
    const claims = new Claims(store, context.clock);
    const keys = new KeyEncoder(key ?? undefined, process.env);
    return new SharedDeduplicator({ claims, keys, ttlMs }, context);
  }
  const { keyStore, release } = await openLocalStore(location, context);
  const hash = new KeyHash(keyStore.seed);
  const keys = new KeyReader(key ?? undefined, hash, process.env);
  return new Deduplicator({ keyStore, keys, hash, ttlMs, replays: replay_response ?? false, release }, context);
}

interface Opened {
  readonly keyStore: KeyStore;
  release(): Promise<void>;
}

type LocalStoreLocation = Exclude<StoreLocation, { kind: "shared" }>;

async function openLocalStore(
  location: LocalStoreLocation,
  context: MiddlewareContext<InputCapabilities>,
): Promise<Opened> {
  if (location.kind === "memory") return openMemory(location, context);
  const { clock, log, local } = context;
  if (local(TEST, () => false)) return openMemory({ kind: "memory", name: location.path, maxKeys: undefined }, context);
  const readOnly = context.readOnly === true;
  if (!readOnly) context.assertWritable?.(location.path);
  const path = await realpath(location.path).catch(() => location.path);
  const folder = await context.share(
    `@mqb/dedup:folder:${path}`,
    async () => {
      const { seed, table, log: file } = await openFolder(path, { clock, log, readOnly });
      return { keyStore: new KeyStore(seed, table as Table<StoredReply | Message>, file), file };
    },
    async ({ keyStore }) => keyStore.close(),
  );
  if (location.durable && folder.value.file) folder.value.file.durable = true;
  return { keyStore: folder.value.keyStore, release: () => folder.release() };
}

/** Unless it is a step's own, the table lives as long as the bridge, and is shared by all routes that name it. */
function openMemory(
  { name, maxKeys }: Extract<StoreLocation, { kind: "memory" }>,
  { local, log, session }: MiddlewareContext<InputCapabilities>,
): Opened {
  const create = (): KeyStore => {
    const table = new Table<StoredReply | Message>(maxKeys);
    table.onEvicted = () => {
      table.onEvicted = undefined;
      log.warn(
        `the deduplication store memory://${name} holds more than max_keys=${table.maxKeys} keys: the oldest are evicted, so their duplicates will be delivered`,
      );
    };
    return new KeyStore(randomBytes(16), table);
  };

  const keyStore = name.startsWith(STEP_PREFIX)
    ? session.ensure(STEP_KEYS, create)
    : local(`@mqb/dedup:memory:${name}`, create);
  if (maxKeys !== undefined) keyStore.table.maxKeys = maxKeys;
  return { keyStore, release: async () => {} };
}

function check(settings: DeduplicationSettings, context: CheckContext): readonly Diagnostic[] {
  const report = new Diagnostics();
  const { store, sled_path: sledPath, key, replay_response: replays } = settings;
  const hasOneStore = (store == null) !== (sledPath == null);
  report.attempt(hasOneStore ? [store == null ? "sled_path" : "store"] : [], () => {
    const { kind } = parseLocation(settings, context.route, ".");
    if (replays && kind === "shared")
      report.all.push(
        diagnosticOf(
          ["replay_response"],
          invalidConfig("replay_response needs a store that keeps replies, and a database table keeps only keys", {
            hint: "use a memory: or file: store",
          }),
        ),
      );
  });
  if (key == null) return report.all;
  report.attempt(["key"], () => {
    parseKey(key, process.env);
    if (typeof key !== "string" || !isConcatenated(key, process.env)) return;
    const joined = errors.KEY_AMBIGUOUS({ key, list: asList(key) });
    report.all.push({ ...diagnosticOf(["key"], joined), level: "note" });
  });
  return report.all;
}

/** A key that is computed from the row alone is the same for several of its changes. */
function changeHazardOf(key: DeduplicationSettings["key"]): MessageEffects["changeHazard"] {
  const parts = [key ?? []].flat().flatMap((template) => templateParts(template));
  if (parts.length === 0 || !parts.every((part) => ROW_PART.test(part))) return undefined;

  return {
    reason: "would drop the updates and deletes of a row as duplicates of its earlier changes",
    remedy: "remove it: a target that applies changes absorbs repeated ones",
  };
}
