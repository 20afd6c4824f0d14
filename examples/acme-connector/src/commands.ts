import type { CopyDefinition, EndpointTraits } from "@mqb/sdk/commands";

export const traits = (): EndpointTraits => ({ content: "bytes" });

export const copy: CopyDefinition = {
  source: (config) => ({
    config,
    starts: "the oldest job",
    ends: "the last job that existed at the start",
    effect: "deletes the jobs that it reads",
    deletes: true,
  }),
};
