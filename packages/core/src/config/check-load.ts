import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { ReachedSink } from "../route/guarantee.ts";
import type { Problems } from "./problem.ts";
import type { ResolvedEndpoint } from "./resolve.ts";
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
    const unsuitable = checkSource(input.input!, load);
    if (!sinks.some((sink) => sink.endpoint === endpoint))
      report("cannot be used for dead letters or requests", "remove that setting here");
    else if (found) report("can be set for only one output of a route", "use one route per table");
    else if (!draining) report("needs a drain, because it commits at the end of the input", "set exit_on_empty: true");
    else if (unsuitable) report(`cannot be used with the input "${input.type}": ${unsuitable[0]}`, unsuitable[1]);
    found ??= load;
  }
  return found;
}

function checkSource(input: InputCapabilities, { replaces }: Load): [reason: string, hint: string] | undefined {
  const { advances, redelivery, bounded, isPipe, awaitsAcks } = input;
  if (replaces && advances && !isPipe)
    return [
      "it consumes its messages or resumes from a position, so it does not read the whole data set",
      "read it without a stored position (mqb copy --no-resume), or append instead",
    ];
  if (replaces && !isPipe && (!bounded || redelivery !== "durable"))
    return ["it reads only new messages, not the whole data set", "append instead"];
  if (advances && redelivery === "none")
    return ["it cannot redeliver the messages of a load that fails", "remove that setting"];
  if (advances && awaitsAcks)
    return ["it waits for acknowledgments, which a load withholds until its end", "remove that setting"];
  return undefined;
}
