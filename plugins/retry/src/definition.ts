import type { MiddlewareDefinition } from "@mqb/sdk";
import type {} from "@mqb/sdk/commands";
import type { RetryStoreSettings } from "@mqb/sdk/unstable";
import { withDefaultTable } from "@mqb/sql/due";
import { retryConsumer } from "./consumer.ts";
import { LAYOUT } from "./rows.ts";
import { Store } from "./store.ts";

/** The middleware that the planner of `retry` adds to a route. The planner has validated its settings. */
export const middleware: MiddlewareDefinition = {
  description: "Keeps the messages that wait for a long delay of the route's retry, and those behind them",
  schema: { "~standard": { version: 1, vendor: "mqb", validate: (value: unknown) => ({ value }) } },
  readOnly: true,
  preservesPayload: true,
  unsafeBufferReuse: true,
  async input(source, config, context) {
    const settings = config as RetryStoreSettings;
    return retryConsumer(source, await Store.open(settings, context), settings.keyOf, context);
  },
  commands: {
    stores: "messages",
    state: (config) => ({
      store: (config as RetryStoreSettings).store,
      consequence: "a message can overtake one of its key that waits in another process",
    }),
    storeUrl: (config, { route, service }) =>
      withDefaultTable((config as RetryStoreSettings).store, LAYOUT.step, route, service),
  },
};
