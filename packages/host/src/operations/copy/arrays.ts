import type { CopyEndpoints } from "@mqb/config";
import { isMap } from "@mqb/core/plugin";
import { type RawConfig, storesRecords } from "@mqb/sdk/commands";

/** The middlewares that mean the same for a row of an array as for a message of its own. */
const PER_ROW: ReadonlySet<string> = new Set(["filter", "edit", "deduplication", "retry", "dlq", "limiter", "timeout"]);

/**
 * Whether a message with an array of objects should become rows: senders chose the payloads, the target needs objects, and
 * the user has not said what to do with a whole payload.
 */
export function splitsArrays({ input, output, source }: CopyEndpoints): boolean {
  const [type = "", config] = Object.entries(output).find(([key]) => key !== "middlewares") ?? [];
  if (!source || source.isStored || !isMap(config) || !storesRecords({ type, config })) return false;
  if (config["insert_query"] != null || /^(?:normal|json|text|envelope.*)$/.test(String(config["format"])))
    return false;
  return [...middlewaresOf(input), ...middlewaresOf(output)]
    .flatMap((middleware) => Object.entries(middleware))
    .every(([name, options]) => PER_ROW.has(name) && !(isMap(options) && options["wrap"] != null));
}

/** Adds the split so that it runs first. */
export function withRowSplit(input: RawConfig): RawConfig {
  return { ...input, middlewares: [...middlewaresOf(input), { split: { rows_only: true } }] };
}

function middlewaresOf(endpoint: RawConfig): readonly RawConfig[] {
  return (endpoint["middlewares"] as readonly RawConfig[] | undefined) ?? [];
}
