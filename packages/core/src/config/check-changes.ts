import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { MessageEffects } from "../contract/effects.ts";
import { nestedIn } from "./message-flow.ts";
import type { Path } from "./path.ts";
import type { Problems } from "./problem.ts";
import type { ResolvedEndpoint } from "./resolve.ts";

const CODE = "MQB_CONFIG_CHANGES";
const APPEND_EVENTS = "to store the events instead of applying them, set apply_changes: false on the output";

/** A middleware or a structural endpoint that change events pass through. */
interface Step {
  readonly name: string;
  readonly path: Path;
  readonly effects: MessageEffects | undefined;
  /** An output after it applies the events. */
  readonly isApplied: boolean;
}

/** Reports the steps after which the target of a change stream would differ from those steps applied to the source's rows. */
export function checkChanges(input: ResolvedEndpoint, output: ResolvedEndpoint, problems: Problems): void {
  const { changes, insertsOnly } = input.input!;
  if (insertsOnly) return;

  // Any input may forward events, but only a sink that is told to apply them shows that it does.
  const isApplied = output.output!.appliesChanges === true;
  if (!changes && !hasApplyingSink(output)) return;

  for (const { name, path, effects, below } of input.middlewares) {
    // A middleware that decodes events, and those before it, see envelopes.
    if (!changes || (below as InputCapabilities).changes) checkStep({ name, path, effects, isApplied }, problems);
  }
  for (const step of stepsOfOutput(output)) checkStep(step, problems);
}

function hasApplyingSink(output: ResolvedEndpoint): boolean {
  const nested = nestedIn(output);
  if (nested.length > 0) return nested.some(hasApplyingSink);

  const sink = (output.middlewares[0]?.below ?? output.output) as OutputCapabilities;
  return sink.appliesChanges === true;
}

function stepsOfOutput(output: ResolvedEndpoint): Step[] {
  const steps = output.middlewares.map(({ name, path, effects, below }) => {
    return { name, path, effects, isApplied: (below as OutputCapabilities).appliesChanges === true };
  });

  const nested = nestedIn(output);
  const isApplied = nested.some((child) => child.output?.appliesChanges);
  const own = { name: output.type, path: output.configPath, effects: output.effects, isApplied };
  return [...steps, own, ...nested.flatMap(stepsOfOutput)];
}

function checkStep({ name, path, effects = {}, isApplied }: Step, problems: Problems): void {
  const { selectsBy = [], selectsRows, changeHazard, losesPositions } = effects;
  const report = problems.at(...path);
  const warn = (message: string, hint: string) => report.add({ level: "warning", code: CODE, path: [], message, hint });
  const readsColumns = selectsBy.some((part) => part === "payload" || part.startsWith("payload:"));

  if (readsColumns && (selectsRows === "always" || (selectsRows && isApplied))) {
    if (selectsBy.includes("metadata"))
      report.error(
        CODE,
        `"${name}" reads both columns and metadata of change events: columns select rows, and metadata selects events`,
        "write one filter for each; for a condition on one table, use a switch on mqb.change.table with a filter in that case",
      );
    else if (selectsBy.includes("generated"))
      warn(
        `"${name}" depends on the time, but tests a row only when it changes, so the target keeps rows that no longer match`,
        "compare with a fixed time, or remove old rows in the target",
      );
    return;
  }

  if (readsColumns && selectsRows)
    warn(
      `"${name}" selects change events by their columns, so it drops deletes and the updates after which a row no longer matches`,
      "set apply_changes: true on it to pass them on as deletes, or apply_changes: false to select events",
    );
  if (!isApplied) return;

  if (changeHazard)
    report.error(
      CODE,
      `"${name}" ${changeHazard.reason}`,
      [changeHazard.remedy ?? [], APPEND_EVENTS].flat().join("; "),
    );
  else if (readsColumns)
    report.error(
      CODE,
      `"${name}" selects change events by their columns, so the output would miss deletes and keep rows that no longer match`,
      `select rows with a filter, and for several outputs use a fanout with a filter on each; ${APPEND_EVENTS}`,
    );
  else if (losesPositions)
    warn(`"${name}" combines or replaces change events, so the output may differ from the source`, APPEND_EVENTS);
}
