import {
  API_VERSION,
  batchOf,
  checkpointKey,
  cursorSource,
  defineConnector,
  definePlugin,
  Message,
  resumeCursor,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import * as z from "zod";

const schema = z.strictObject({
  url: z.url(),
  cursor_id: z.string().optional(),
  checkpoint_store: z.string().default("feed-positions.json"),
});

function checkpoint(config, context) {
  if (config.cursor_id === undefined) return undefined;

  const { host, pathname } = new URL(config.url);
  const storeOptions = { purpose: "checkpoint", namespace: "feed" };
  const options = {
    key: checkpointKey(pathname, config.cursor_id),
    source: `feed:${pathname}`,
    location: host,
    open: async () => stateStorage(await context.openStore(config.checkpoint_store, storeOptions)),
  };
  return storedCheckpoint(options, () => context.clock.now());
}

async function readPage(url, after, max, signal) {
  const query = new URLSearchParams({ after: after ?? "0", limit: max });
  const response = await fetch(`${url}?${query}`, { signal });
  if (!response.ok) throw new Error(`HTTP ${response.status}`);

  const events = await response.json();
  if (events.length === 0) return undefined;
  return {
    batch: batchOf(events.map((event) => new Message(JSON.stringify(event)))),
    position: String(events.at(-1).id),
    positionBefore: (index) => String(events[index - 1].id),
  };
}

export default definePlugin({
  name: "mqb-plugin-feed",
  apiVersion: API_VERSION,
  ...defineConnector({
    name: "feed",
    description: "Reads numbered events from a web service",
    schema,
    target: ({ url }) => new URL(url).host,
    client: { connect: async () => ({}), close() {} },
    source: cursorSource({
      capabilities: (config) => ({ advances: config.cursor_id !== undefined }),
      resume: resumeCursor,
      checkpoint,
      open: async ({ config }) => ({ read: (after, max, signal) => readPage(config.url, after, max, signal) }),
    }),
  }),
});
