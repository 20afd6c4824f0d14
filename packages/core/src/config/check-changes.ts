import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { MessageEffects, MessagePart } from "../contract/effects.ts";
import { CHANGE_PREFIX } from "../message/origin.ts";
import { metadataKeyOf, nestedIn } from "./message-flow.ts";
import type { Path } from "../util/path.ts";
import type { Problems } from "./problems.ts";
import type { ResolvedEndpoint } from "./resolve.ts";

const CODE = "MQB_CONFIG_CHANGES";
const APPEND_EVENTS = "to store the events instead of applying them, set apply_changes: false on the target";

/** A middleware or a structural endpoint that change events pass through. */
interface Step {
  readonly name: string;
  readonly path: Path;
  readonly effects: MessageEffects | undefined;
  /** An output after it applies the events. */
  readonly isApplied: boolean;
}

/** The metadata that earlier steps compute from a row. It can differ between the changes of that row. */
type Derived = readonly MessagePart[];

/** Reports the steps after which the target of a change stream would differ from those steps applied to the source's rows. */
export function checkChanges(input: ResolvedEndpoint, output: ResolvedEndpoint, problems: Problems): void {
  const { changes, insertsOnly } = input.input!;
  if (insertsOnly) return;

  // Any input may forward events, but only a sink that is told to apply them shows that it does.
  const isApplied = output.output!.appliesChanges === true;
  if (!changes && !hasApplyingSink(output)) return;

  let derived: Derived = [];
  for (const { name, path, effects, below } of input.middlewares.toReversed()) {
    // A middleware that decodes events, and those before it, see envelopes.
    if (changes && !(below as InputCapabilities).changes) continue;
    derived = checkStep({ name, path, effects, isApplied }, derived, problems);
  }
  checkOutput(output, derived, problems);
}

function hasApplyingSink(output: ResolvedEndpoint): boolean {
  const nested = nestedIn(output);
  if (nested.length > 0) return nested.some(hasApplyingSink);

  const sink = (output.middlewares[0]?.below ?? output.output) as OutputCapabilities;
  return sink.appliesChanges === true;
}

function checkOutput(output: ResolvedEndpoint, received: Derived, problems: Problems): void {
  let derived = received;
  for (const { name, path, effects, below } of output.middlewares.toReversed()) {
    const isApplied = (below as OutputCapabilities).appliesChanges === true;
    derived = checkStep({ name, path, effects, isApplied }, derived, problems);
  }

  const nested = nestedIn(output);
  const isApplied = nested.some((child) => child.output?.appliesChanges);
  checkStep({ name: output.type, path: output.configPath, effects: output.effects, isApplied }, derived, problems);
  if (!isApplied && nested.length > 0 && output.effects?.selectsBy?.some(isColumn))
    problems.at(...output.configPath).add({
      level: "warning",
      code: CODE,
      path: [],
      message: `"${output.scheme}" routes change events by their columns, but a delete has only the key, so it may not reach the target that has its row`,
      hint: "use a fanout with a filter on each target, or route by a key column or by mqb.change.table",
    });
  for (const child of nested) checkOutput(child, derived, problems);
}

/** Returns the derived metadata after the step. */
function checkStep(step: Step, derived: Derived, problems: Problems): Derived {
  const { selectsBy = [], writes = {} } = step.effects ?? {};
  const part = selectsBy.find((selected) => derived.includes(selected));
  if (part && step.isApplied) {
    const message = `"${step.name}" selects change events by the metadata "${metadataKeyOf(part)}", which a step computes from their columns, so the target would miss deletes and keep rows that no longer match`;
    problems.at(...step.path).error(CODE, message, `filter on the columns instead; ${APPEND_EVENTS}`);
  } else checkSelection(step, problems);

  const isFromRow = (source: MessagePart): boolean =>
    isColumn(source) || source === "generated" || derived.includes(source);
  const written = (Object.keys(writes) as MessagePart[]).filter((target) => {
    const key = metadataKeyOf(target);
    return key !== undefined && !key.startsWith(CHANGE_PREFIX) && writes[target]?.some(isFromRow);
  });
  return [...derived, ...written];
}

function isColumn(part: MessagePart): boolean {
  return part === "payload" || part.startsWith("payload:");
}

function checkSelection({ name, path, effects = {}, isApplied }: Step, problems: Problems): void {
  const { selectsBy = [], selectsRows, changeHazard, losesPositions } = effects;
  const report = problems.at(...path);
  const warn = (message: string, hint: string) => report.add({ level: "warning", code: CODE, path: [], message, hint });
  const readsColumns = selectsBy.some(isColumn);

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
      `"${name}" selects change events by their columns, so the target would miss deletes and keep rows that no longer match`,
      `select rows with a filter, and for several outputs use a fanout with a filter on each; ${APPEND_EVENTS}`,
    );
  else if (losesPositions)
    warn(`"${name}" combines or replaces change events, so the target may differ from the source`, APPEND_EVENTS);
}
