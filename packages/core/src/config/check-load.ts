import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { ReachedSink } from "./guarantee.ts";
import type { Problems } from "./problems.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "./resolve.ts";
import { withDescendants } from "./stored-positions.ts";

type Load = NonNullable<OutputCapabilities["load"]>;

/** Reports a sink that writes a load in a route that cannot provide one. Returns the route's load, if it has one. */
export function checkLoad(
  { input, output }: { readonly input: ResolvedEndpoint; readonly output: ResolvedEndpoint },
  sinks: readonly ReachedSink[],
  draining: boolean,
  problems: Problems,
): Load | undefined {
  let found: Load | undefined;
  for (const endpoint of [input, output].flatMap(withDescendants)) {
    const load = endpoint.output?.load;
    if (!load || endpoint.definition.structural) continue;
    const report = (reason: string, hint: string): void =>
      problems.at(...endpoint.configPath).error("MQB_CONFIG_LOAD", `${load.setting} ${reason}`, hint);
    const unsuitable = checkSource(input, load);
    if (!sinks.some((sink) => sink.endpoint === endpoint))
      report("cannot be used for dead letters or requests", "remove that setting here");
    else if (found) report("can be set for only one output of a route", "use one route per table");
    else if (!draining) report("needs a drain, because it commits at the end of the source", "set exit_on_empty: true");
    else if (unsuitable) report(`cannot be used with the ${input.scheme} source: ${unsuitable[0]}`, unsuitable[1]);
    found ??= load;
  }
  return found;
}

/**
 * Returns why a source cannot be loaded, if it cannot. The route acknowledges each batch before the load is committed, so an
 * ack must not hide a message from the next run. A pipe is exempt, because its writer sends the whole data set each time.
 */
function checkSource(source: ResolvedEndpoint, load: Load): [reason: string, hint: string] | undefined {
  const { advances, redelivery, bounded, isPipe } = source.input!;
  const { replaces, alternative = "write to the target without replacing it, and set a key to update its rows" } = load;

  const step = withDescendants(source)
    .flatMap(({ input, middlewares }) => (input ? middlewares : []))
    .find(storesAcks);
  if (step)
    return [
      `its step "${step.name}" remembers messages between runs, so those of a failed run would be lost`,
      `${alternative}, or keep the state of that step in memory`,
    ];

  if (isPipe) return undefined;

  if (advances)
    return ["it consumes its messages or resumes from a position, so those of a failed run would be lost", alternative];
  if (replaces && (!bounded || redelivery !== "durable"))
    return ["it reads only new messages, not the whole data set", alternative];
  return undefined;
}

/** Whether a middleware makes any source advance, as `deduplication` does with a durable store. */
function storesAcks({ definition, below, config }: ResolvedMiddleware): boolean {
  const source = { ...(below as InputCapabilities), advances: false };
  return definition.inputCapabilities?.(source, config).advances === true;
}
