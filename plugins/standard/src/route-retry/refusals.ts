import { templateParts } from "@mqb/sdk";
import type { Problems, RetryPlan, RoutePlan } from "@mqb/sdk/unstable";
import { keyTemplate } from "../keys.ts";

type Refusal = readonly [message: string, hint: string];

/** Reports the first thing in a route that its `retry` cannot be combined with. */
export function checkCombinations(plan: RoutePlan, problems: Problems): void {
  const { retry } = plan;
  const refusal = retry && (ofDelays(plan) ?? ofKey(plan, retry) ?? ofStore(plan, retry));
  if (refusal) problems.error("MQB_CONFIG_VALUE", ...refusal);
  else if (retry) warnOfOtherKey(plan, retry, problems.at("key"));
}

/** A key such as a customer can change between two versions of a record, which only the user knows. */
function warnOfOtherKey({ output: { output } }: RoutePlan, { key }: RetryPlan, problems: Problems): void {
  if (typeof key !== "string" || !output.idempotent || !output.idempotent.values?.length) return;

  const ofTarget = output.idempotent.key;
  const other = templateParts(keyTemplate(key)).find((part) => part.startsWith("payload:") && !ofTarget.includes(part));
  if (other === undefined || ofTarget.includes("payload")) return;

  const field = other.slice("payload:".length);
  problems.add({
    level: "warning",
    code: "MQB_CONFIG_VALUE",
    path: [],
    message: `"${field}" is not in the target's key, so if it changes between two versions of a record, the older one can be written last`,
    hint: "use the target's key as retry.key, unless that field never changes",
  });
}

function ofDelays({ delivery, load, responds, output }: RoutePlan): Refusal | undefined {
  if (load) return ["the target writes the whole drain as one unit, so no single message is retried", "remove retry"];
  if (responds || !delivery.retries)
    return [
      "the senders of this route wait for its answer, so it cannot retry their messages later",
      "write the messages to a queue, and give retry to a second route that reads it",
    ];
  if (hasRetryStep(output))
    return [
      "the route has both retry and a retry step, whose attempts would multiply",
      "remove the step, and write all delays in the route's retry",
    ];
  return undefined;
}

function hasRetryStep({ middlewares, children }: Pick<RoutePlan["output"], "middlewares" | "children">): boolean {
  // The endpoints of middlewares, such as that of a `dlq`, get other messages.
  const branches = children.filter((child) => !middlewares.some((one) => one.children.includes(child)));
  return middlewares.some(({ definition }) => definition.commands?.role === "retry") || branches.some(hasRetryStep);
}

/** A field equals its template. A function equals only itself, because closures can share their source text. */
function normalized(key: RetryPlan["key"]): RetryPlan["key"] {
  return typeof key === "string" ? keyTemplate(key) : key;
}

function ofKey({ input, handler }: RoutePlan, { key }: RetryPlan): Refusal | undefined {
  if (key === undefined) return undefined;
  if (input.input.changes)
    return ["retry.key would let change events pass each other, which breaks their transactions", "remove retry.key"];
  if (handler?.key !== undefined && normalized(handler.key) !== normalized(key))
    return [
      "retry.key differs from the key of the handler, and a route keeps the order of only one key",
      "remove the key of the handler, which then uses retry.key",
    ];
  return undefined;
}

function ofStore({ output, order }: RoutePlan, { store, key }: RetryPlan): Refusal | undefined {
  if (store === undefined) return undefined;

  if (needsPositions(output))
    return [
      "the target writes each message exactly once by its position in the source, which a stored message no longer has",
      "set store: none, so that messages wait in memory",
    ];
  if (key === undefined && order.scope === "all")
    return [
      `${order.reason}, so a waiting message must not be overtaken by a newer version of itself`,
      "set retry.key to the field that identifies a record, such as key: id",
    ];
  return undefined;
}

function needsPositions({ output, children }: RoutePlan["output"]["children"][number]): boolean {
  const isKeyedByPosition = output?.idempotent
    ? output.idempotent.key.includes("position") && !output.storesPositions
    : false;
  const isRequired = output?.requiresPositions !== undefined || output?.storesPositions?.requiredBy !== undefined;
  return isRequired || isKeyedByPosition || children.some(needsPositions);
}
