// A deliberately faulty middleware that commits before the sink has the batch. The chaos test must detect the resulting
// loss.
import { API_VERSION, defineMiddleware, definePlugin } from "@mqb/core/plugin";

const ANY_CONFIG = {
  "~standard": {
    version: /** @type {const} */ (1),
    vendor: "chaos",
    validate: (/** @type {unknown} */ value) => ({ value }),
    jsonSchema: { input: () => ({}) },
  },
};

export default definePlugin({
  name: "commits-early",
  apiVersion: API_VERSION,
  middlewares: {
    commits_early: defineMiddleware({
      description: "Commits before the sink has accepted the batch.",
      schema: ANY_CONFIG,
      input: (inner) => ({
        ...(inner.status && { status: inner.status.bind(inner) }),
        close: () => inner.close(),
        async receive(max, signal) {
          const delivery = await inner.receive(max, signal);
          await delivery.commit();
          return { batch: delivery.batch, commit: async () => {} };
        },
      }),
    }),
  },
});
