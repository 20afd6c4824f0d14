import { routeKey } from "@mqb/sdk";
import { literalsOf } from "@mqb/sdk/unstable";

interface OutputTopic {
  readonly clusterId: string | undefined;
  /** A name or a template. */
  readonly topic: string;
}

/** The topics that a route writes to, by config path. Outputs open before the input. */
export const OUTPUT_TOPICS = routeKey<Map<string, OutputTopic>>("@mqb/kafka output topics", () => new Map());

/** Whether an output's name or template can yield `name`. A template without constant text identifies no topic. */
export function mayWrite(output: string, name: string): boolean {
  const literals = literalsOf(output);
  if (literals.join("") === "") return false;
  return new RegExp(`^${literals.map((text) => text.replaceAll(".", "\\.")).join(".*")}$`).test(name);
}
