import { API_VERSION, batchStage, defineMiddleware, definePlugin, errors, type Stage } from "@mqb/sdk";
import * as z from "zod";

const schema = z.strictObject({
  url: z.url().meta({ description: "Takes a JSON array of senders and returns the blocked ones." }),
});

function createStage({ url }: z.output<typeof schema>): Stage {
  return {
    async process(batch, { signal }) {
      const senders = Array.from(batch, (message) => message.metadata.get("sender"));
      const response = await fetch(url, { method: "POST", body: JSON.stringify(senders), signal });
      if (!response.ok) throw errors.UNAVAILABLE({ target: "the blocklist", reason: `status ${response.status}` });
      const blocked = new Set((await response.json()) as unknown[]);
      return Array.from(batch, (message, index) =>
        blocked.has(senders[index]) ? errors.REJECTED({ target: "the blocklist" }) : message,
      );
    },
  };
}

export default definePlugin({
  name: "mqb-plugin-blocklist",
  apiVersion: API_VERSION,
  middlewares: {
    blocklist: defineMiddleware({
      description: "Rejects the messages of blocked senders",
      schema,
      ...batchStage(createStage),
    }),
  },
});
