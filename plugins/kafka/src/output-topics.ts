import type { OpenContext } from "@mqb/core/plugin";

interface OutputTopic {
  readonly clusterId: string | undefined;
  readonly topic: string;
}

/** The topics that a route writes to, by config path. Outputs open before the input. */
export function outputTopics(context: Pick<OpenContext, "local" | "route">): Map<string, OutputTopic> {
  return context.local(`kafka outputs of ${context.route}`, () => new Map<string, OutputTopic>());
}
