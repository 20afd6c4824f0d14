import { batchSink, integerFormat, MessageOption, messageEditor } from "@mqb/sdk";
import type { Acme, NewJob } from "./client.ts";
import type { Config } from "./config.ts";
import { toJob } from "./to-job.ts";

export const sink = batchSink<Config, Acme, NewJob>({
  capabilities: () => ({ confirms: true }),
  open(context) {
    const { client, config } = context;
    const priority = new MessageOption("priority", config.priority ?? "0", context, integerFormat(9));

    return {
      edit: messageEditor(context),
      toRecord: (batch, index) => ({
        ...toJob(batch.at(index)),
        priority: Number(priority.resolve(batch, index) ?? 0),
      }),
      write: (jobs) => client.put(config.queue, jobs),
    };
  },
});
