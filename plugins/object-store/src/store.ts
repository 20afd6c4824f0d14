import { checkpointPath, download, localCheckpointStore } from "@mqb/dataset";
import { nameHash } from "@mqb/formats";
import {
  checkpointKey,
  classifyError,
  errors,
  type StateEntry,
  type StateWrite,
  type StoreDefinition,
  type StoreOptions,
  type WriteResult,
} from "@mqb/sdk";
import { connect } from "./client.ts";
import { classify } from "./errors.ts";
import { directoryOf, parseLocation } from "./location.ts";

/** One object per key, in the layout of mq-bridge. The URL takes the parameters `endpoint` and `region`. */
export const store: StoreDefinition = {
  description: "Checkpoints in an object store, one object each",
  durable: true,
  readOnly: true,
  async open(url, { baseDir, clock, assertWritable }, options) {
    const [address = "", ...query] = url.split("?");
    const location = parseLocation(address, baseDir);
    const target = location.root + location.prefix;
    const unsupported = (reason: string) => errors.INVALID_CONFIG({ target, reason });
    const { endpoint, region, ...unknown } = Object.fromEntries(new URLSearchParams(query.join("?")));
    if (Object.keys(unknown).length > 0) throw unsupported("the only URL parameters are endpoint and region");
    if (options && options.purpose !== "checkpoint")
      throw unsupported(`an object store holds only checkpoints; use a database or Redis for ${options.purpose}`);
    const rethrow = (error: unknown): never => {
      throw classifyError(error, target, classify);
    };
    const client = await connect(location, { endpoint, region, local: { assertWritable } }, { clock }).catch(rethrow);
    const { bucket } = client;
    const keyOf = (key: string): string => directoryOf(location.prefix) + objectName(key, options);
    const get = async (key: string): Promise<StateEntry | undefined> => {
      for (let object = await bucket.stat(keyOf(key)); object; ) {
        const { size, version } = object;
        try {
          return {
            key,
            value: await download(bucket, { ...object, name: client.location.root + object.key }, 0, size),
            version,
          };
        } catch (error) {
          // The holder of the lease can replace the object between the two requests.
          object = await bucket.stat(keyOf(key));
          if (object?.version === version) throw error;
        }
      }
      return undefined;
    };
    const put = async ({ key, value, expectedVersion, expiresAt }: StateWrite): Promise<WriteResult> => {
      if (expiresAt !== undefined) throw unsupported("entries in an object store cannot expire");
      const version = await bucket.write(keyOf(key), Buffer.from(value), expectedVersion);
      if (version !== undefined) return { type: "written", version };
      const current = await get(key);
      return { type: "conflict", ...(current && { current }) };
    };
    const each = async <T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<R[]> => {
      const results: R[] = [];
      for (const item of items) results.push(await run(item).catch(rethrow));
      return results;
    };
    return {
      getMany: (keys) => each(keys, get),
      putMany: (writes) => each(writes, put),
      deleteMany: async (keys) => void (await each(keys, (key) => bucket.delete(keyOf(key)))),
      close: async () => bucket.close?.(),
    };
  },
};

/** Implements `stateStore`: the URL of a store in the state folder of an output. */
export function storeOfOutput({ url, endpoint, region }: Readonly<Record<string, unknown>>): string | undefined {
  if (typeof url !== "string") return undefined;
  const { provider, path } = parseLocation(url, ".");
  if (provider === "local") return localCheckpointStore(path);
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({ endpoint, region }))
    if (typeof value === "string") query.set(name, value);
  const origin = url.split("/", 3).join("/");
  return `${origin}/${checkpointPath(path)}${query.size > 0 ? `?${query}` : ""}`;
}

/** The hash keeps keys apart that differ only in replaced characters. */
function objectName(key: string, options: StoreOptions | undefined): string {
  const start = options && checkpointKey(options.namespace, "");
  const identity = start && key.startsWith(start) ? `${options.namespace}\0${key.slice(start.length)}` : key;
  return `${key.replace(/\W/g, "_")}_${nameHash(identity)}`;
}
