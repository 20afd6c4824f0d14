import type { ReplayHazard } from "../contract/effects.ts";
import type { PositionLink } from "../contract/position-link.ts";
import { formatPath } from "../util/path.ts";
import type { ReachedSink } from "./guarantee.ts";
import type { Problems } from "./problems.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "./resolve.ts";

export type StoredPositions = Pick<PositionLink, "isIntact" | "isRequired" | "steps">;

const OFF_ROUTE: ReplayHazard = {
  reason: "this endpoint receives dead letters or requests, which have none",
  remedy: "remove that setting here",
};

/** A sink would skip a message that was acked before it arrived. */
const EARLY_ACK: ReplayHazard = {
  reason: "the route acknowledges messages before they are written",
  remedy: "make the source durable, and let every target confirm its writes",
};

/**
 * Reports the sinks that require source positions and cannot get them.
 * @param reachedSteps The steps that store positions, and whose messages have them.
 * @returns `undefined` if nothing stores positions.
 */
export function checkStoredPositions(
  { input, output, requiredDelivery }: Record<"input" | "output", ResolvedEndpoint> & { requiredDelivery: unknown },
  sinks: readonly ReachedSink[],
  reachedSteps: readonly ResolvedMiddleware[],
  problems: Problems,
): StoredPositions | undefined {
  const acksLate = input.input!.redelivery === "durable" && output.output!.confirms;
  const losses: (ReplayHazard | undefined)[] = [];
  for (const endpoint of [input, output].flatMap(withDescendants)) {
    const stores = endpoint.output?.storesPositions;
    if (!stores || endpoint.definition.structural) continue;
    const flow = sinks.find((sink) => sink.endpoint === endpoint)?.flow;
    const loss = flow ? (flow.positionLoss ?? (acksLate ? undefined : EARLY_ACK)) : OFF_ROUTE;
    if (flow) losses.push(loss);
    if (!loss || stores.requiredBy === undefined) continue;
    const message = `${stores.requiredBy} of "${endpoint.scheme}" needs the source position of each message, but ${loss.reason}`;
    problems.at(...endpoint.configPath).error("MQB_CONFIG_NO_POSITION", message, loss.remedy);
  }
  const usable = reachedSteps.filter(({ below }) =>
    "redelivery" in below ? below.redelivery === "durable" : acksLate,
  );
  if (losses.length === 0 && usable.length === 0) return undefined;
  const isRequired =
    sinks.some(({ endpoint }) => endpoint.output!.storesPositions?.requiredBy !== undefined) ||
    (usable.length > 0 && requiredDelivery === "effectively_once");
  const steps = new Set(usable.map(({ path }) => formatPath(path)));
  return { isIntact: losses.length > 0 && !losses.some(Boolean), isRequired, steps };
}

export function withDescendants(endpoint: ResolvedEndpoint): ResolvedEndpoint[] {
  return [endpoint, ...endpoint.children.flatMap(withDescendants)];
}
