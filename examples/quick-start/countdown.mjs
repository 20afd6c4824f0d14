import { API_VERSION, defineConnector, definePlugin, Message, pollSource } from "@mqb/sdk";
import * as z from "zod";

export default definePlugin({
  name: "mqb-plugin-countdown",
  apiVersion: API_VERSION,
  ...defineConnector({
    name: "countdown",
    description: "Counts down to 1",
    schema: z.strictObject({ from: z.int().min(1) }),
    target: () => "the countdown",
    client: { connect: async ({ from }) => ({ next: from }), close() {} },
    source: pollSource({
      capabilities: () => ({ redelivery: "in-process", bounded: true }),
      open: async ({ client }) => ({ poll: async () => (client.next > 0 ? [client.next--] : []) }),
      toMessage: (number) => new Message(String(number)),
    }),
  }),
});
