import { API_VERSION, batchStage, defineMiddleware, definePlugin } from "@mqb/sdk";
import { postmarkSchema } from "./config.ts";
import { createStage } from "./middleware.ts";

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
      ...batchStage(createStage),
    }),
  },
});
