import type { BacklogContext, SourceBacklog } from "@mqb/sdk";
import type { Acme } from "./client.ts";
import type { Config } from "./config.ts";

export async function backlog(context: BacklogContext<Config, Acme>): Promise<SourceBacklog> {
  const { client, config } = await context.connect();
  return { messages: await client.count(config.queue) };
}
