import { literalsOf, type OpenContext } from "@mqb/sdk";

interface OutputTopic {
  readonly clusterId: string | undefined;
  /** A name or a template. */
  readonly topic: string;
}

/** The topics that a route writes to, by config path. Outputs open before the input. */
export function outputTopics(context: Pick<OpenContext, "local" | "route">): Map<string, OutputTopic> {
  return context.local(`kafka outputs of ${context.route}`, () => new Map<string, OutputTopic>());
}

/** Whether an output's name or template can yield `name`. A template without constant text identifies no topic. */
export function mayWrite(output: string, name: string): boolean {
  const literals = literalsOf(output);
  if (literals.join("") === "") return false;
  return new RegExp(`^${literals.map((text) => text.replaceAll(".", "\\.")).join(".*")}$`).test(name);
}
