import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { RetryPlan } from "../contract/retry.ts";
import { mention } from "./label.ts";
import { nestedIn } from "./message-flow.ts";
import type { ResolvedEndpoint, ResolvedInput, ResolvedOutput } from "./resolve.ts";

/** Whether later messages wait for one that fails. */
export interface RouteOrder {
  /**
   * - `all`: nothing overtakes a failed message.
   * - `key`: no message with the same key does.
   * - `none`: later messages continue.
   */
  readonly scope: "all" | "key" | "none";
  /** A clause that names the responsible component, such as `the postgres target replaces records by key`. */
  readonly reason: string;
  /** What the order depends on outside the route, as a clause. */
  readonly condition?: string | undefined;
  /** The sink gets the source's keys unchanged and orders them within a send, so the route only orders the sends. */
  readonly isKeptBySink?: boolean;
}

/** Whether writing an old message after a newer one leaves the sink with the old value. */
export function overwrites({ appliesChanges, idempotent, keepsOrder }: OutputCapabilities): boolean {
  return appliesChanges === true || keepsOrder !== undefined || (idempotent && (idempotent.values?.length ?? 0) > 0);
}

/** Applies the default of `InputCapabilities.order`. */
export function sourceOrder({
  order,
  orderedCommit,
  listener,
}: InputCapabilities): NonNullable<InputCapabilities["order"]> {
  return order ?? (orderedCommit || listener ? "kept" : "single-reader");
}

/** See `RouteOrder.condition`. */
export function readerCondition(source: ResolvedEndpoint): string | undefined {
  return sourceOrder(source.input!) === "single-reader" ? `${mention(source)} has no other reader` : undefined;
}

export function inferOrder(
  input: ResolvedInput,
  output: ResolvedOutput,
  hasKey: boolean,
  retry?: RetryPlan,
): RouteOrder {
  const order = sourceOrder(input.input);
  const condition = readerCondition(input);
  const { keepsOrder } = input.input;
  const requirement = keepsOrder ? `${mention(input)} ${keepsOrder}` : requirementOf(output);

  let obstacle: string | undefined;
  if (order === "none") obstacle = `${mention(input)} is unordered`;
  else if (input.input.listener) obstacle = `${mention(input)} returns a failure to its caller`;

  // The user has named the messages that depend on each other, so the others need not wait for a long retry.
  if (retry?.key !== undefined) return { scope: "key", reason: "retry has a key", condition };
  if (requirement && !obstacle) return { scope: "all", reason: requirement, condition };
  if (hasKey) return { scope: "key", reason: "the handler has a key", condition };
  // Whoever reads the output applies the changes. Concurrent requests have no order that could be kept.
  if (input.input.changes && !output.output.replies && !obstacle)
    return { scope: "all", reason: `${mention(output)} passes on change events`, condition };
  if (retry?.keyOf) return { scope: "key", reason: `retry uses the key of ${mention(input)}`, condition };
  const keyedPath = input.input.orderKeys && !obstacle && pathToKeyedSink(output);
  if (keyedPath) {
    const sink = keyedPath.at(-1)!;
    const reason = `${mention(sink)} uses the key of ${mention(input)}`;
    const combiner = keyedPath.flatMap(({ middlewares }) => middlewares).find(({ effects }) => effects?.losesPositions);
    if (combiner) return { scope: "all", reason: `${reason}, and ${combiner.name} combines several keys`, condition };
    return { scope: "key", reason, condition, isKeptBySink: sink === output && output.middlewares.length === 0 };
  }
  return { scope: "none", reason: obstacle ?? `${mention(output)} does not replace records by key` };
}

/** The endpoints from this one down to a sink with `ordersByKey`. */
function pathToKeyedSink(endpoint: ResolvedEndpoint): ResolvedEndpoint[] | undefined {
  if (endpoint.output?.ordersByKey) return [endpoint];
  const rest = nestedIn(endpoint).map(pathToKeyedSink).find(Boolean);
  return rest && [endpoint, ...rest];
}

/** Why an output, or one nested in it, needs the order. The endpoints of middlewares receive other messages. */
function requirementOf(endpoint: ResolvedEndpoint): string | undefined {
  const { output, children, middlewares } = endpoint;
  if (!output) return undefined;

  const ofMiddlewares = new Set(middlewares.flatMap((middleware) => middleware.children));
  const nested = children.filter((child) => !ofMiddlewares.has(child)).map(requirementOf);
  if (nested.some(Boolean) || !overwrites(output)) return nested.find(Boolean);

  const reason = output.keepsOrder ?? (output.appliesChanges ? "applies changes" : "replaces records by key");
  return `${mention(endpoint)} ${reason}`;
}
