import { API_VERSION, defineMiddleware, definePlugin, flatMapBatch } from "@mqb/sdk";
import { postmarkSchema } from "./config.ts";
import { createMarker } from "./middleware.ts";

export type { PostmarkConfig } from "./config.ts";

export default definePlugin({
  name: "mqb-plugin-postmark",
  apiVersion: API_VERSION,
  middlewares: {
    postmark: defineMiddleware({
      description: "Adds a mark to the metadata, and optionally drops messages that already have it",
      schema: postmarkSchema,
      readOnly: true,
      effects: () => ({ writes: { metadata: ["metadata"] } }),
      ...flatMapBatch(createMarker),
    }),
  },
});
