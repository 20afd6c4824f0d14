import { API_VERSION, batchSink, defineConnector, definePlugin, Message, pollSource } from "@mqb/sdk";
import * as z from "zod";
import { Acme, type Job, type NewJob } from "./client.ts";

const schema = z.strictObject({ url: z.string(), queue: z.string() });

const connector = defineConnector<z.output<typeof schema>, Acme>({
  name: "acme",
  description: "Acme queues",
  schema,
  uri: { schemes: ["acme"], path: "queue" },
  target: (config) => `queue ${config.queue}`,
  client: { connect: (config) => Acme.connect(config.url), close: (client) => client.end() },
  source: pollSource({
    capabilities: () => ({ redelivery: "durable", orderedCommit: false }),
    toMessage: (job: Job) => new Message(job.body),
    open: async ({ client, config }) => ({
      poll: (max) => client.reserve(config.queue, max),
      ack: (jobs) => client.delete(jobs),
    }),
  }),
  sink: batchSink({
    capabilities: () => ({ confirms: true }),
    open: ({ client, config }) => ({
      toRecord: (batch, index) => ({ body: batch.payload(index) }),
      write: (jobs: readonly NewJob[]) => client.put(config.queue, jobs),
    }),
  }),
});

export default definePlugin({ name: "mqb-plugin-acme", apiVersion: API_VERSION, ...connector });
