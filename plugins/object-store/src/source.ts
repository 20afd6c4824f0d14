import { type Dataset, DatasetReader, listFiles, unreadBytes } from "@mqb/dataset";
import { formatOf, isEnvelope } from "@mqb/formats";
import {
  type BacklogContext,
  checkpointKey,
  cursorSource,
  errors,
  type SourceBacklog,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import { addressOf, isCopyPosition, isRoutePosition, type ProbeResult } from "@mqb/sdk/commands";
import { omissions } from "./check.ts";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { parseLocation } from "./location.ts";
import { outputFolder } from "./output-folders.ts";

function datasetOf({ bucket, location: { provider, path, root } }: Client, baseDir: string): Dataset {
  return provider === "local" ? { bucket, path, root: "", baseDir } : { bucket, path, root };
}

export const source = cursorSource<Config, Client>({
  capabilities(config) {
    const { format, cursor_id, checkpoint_store } = config;
    const hasEnvelopes = format !== "parquet" && isEnvelope(formatOf(format));
    return {
      stableIds: hasEnvelopes && !config.infer_format,
      // These are not `positions`, because the records of a replaced object repeat them.
      originKeys: ["mqb.src.file_path", "mqb.src.file_record"],
      metadataKeys: hasEnvelopes ? ["*"] : ["mq_bridge.*"],
      // A record that is not an envelope gets a new id.
      volatile: ["id"],
      advances: cursor_id != null && checkpoint_store != null,
      omissions: omissions(config),
    };
  },
  readOnly: true,
  hints: ({ cursor_id, checkpoint_store }) =>
    cursor_id != null && checkpoint_store != null ? { scaling: "standby", checkpointStore: checkpoint_store } : {},
  resume(written, id, targetStore) {
    const { cursor_id: _id, checkpoint_store: store, ...rest } = written;
    if (id === undefined) return rest;
    if (store != null) return { cursor_id: id, ...written };
    if (targetStore !== undefined) return { cursor_id: id, ...written, checkpoint_store: targetStore };
    const hint = "add ?checkpoint_store=file:///path/positions.json to the source";
    throw errors.INVALID_CONFIG({ target: "object_store", reason: "resuming requires checkpoint_store" }, { hint });
  },
  checkpoint(config, context) {
    const { cursor_id: id, checkpoint_store: store } = config;
    if (id == null || store == null) return undefined;

    const { server, url: normalized } = identity(config, context);
    const location = server === undefined ? normalized : `${normalized} on ${server}`;
    // mq-bridge's key has the URL as it is written.
    const url = isCopyPosition(id) || isRoutePosition(id) ? normalized : config.url;
    const open = async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: url }));
    return storedCheckpoint({ key: checkpointKey(url, id), source: "object_store", location, open }, () =>
      context.clock.now(),
    );
  },
  open(context, position) {
    const { client, config, baseDir } = context;
    const selection = { windowMs: config.late_window_ms, intervalMs: config.polling_interval_ms };
    const dataset = { ...datasetOf(client, baseDir), output: outputFolder(context, config, client).prefix };
    return DatasetReader.open(dataset, config, selection, context, position);
  },
});

/** Lists the objects, and sums the sizes of those that are not read completely. */
export async function backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog> {
  const { client, config, baseDir, signal } = await context.connect();
  const dataset = { ...datasetOf(client, baseDir), output: outputFolder(context, config, client).prefix };
  const { files } = await listFiles(dataset, signal);
  return { bytes: unreadBytes(files, await context.position()) };
}

/** An empty prefix passes, because a route waits for its objects. */
export async function probeSource(
  client: Client,
  baseDir: string,
  target: string,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const { files } = await listFiles(datasetOf(client, baseDir), signal);
  return { check: "exists", ok: true, detail: `${target} has ${files.length} object(s)` };
}

export function identity({ url, endpoint }: Config, { baseDir }: { readonly baseDir: string }) {
  const { provider, bucket, prefix } = parseLocation(url, baseDir);
  const server = endpoint == null ? undefined : addressOf(endpoint, 80, 443).server;
  return { server, url: `${provider}://${bucket}/${prefix}` };
}
