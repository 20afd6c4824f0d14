import type { InputCapabilities, OutputCapabilities } from "../contract/capabilities.ts";
import type { ResolvedEndpoint, ResolvedInput, ResolvedOutput } from "./resolve.ts";

/** Whether later messages wait for one that fails. */
export interface RouteOrder {
  /**
   * - `all`: nothing overtakes a failed message.
   * - `key`: no message with the same key of the handler does.
   * - `none`: later messages continue.
   */
  readonly scope: "all" | "key" | "none";
  /** A clause that names the responsible component, such as `the output "sqlx" replaces records by key`. */
  readonly reason: string;
  /** What the order depends on outside the route, as a clause. */
  readonly condition?: string | undefined;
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
export function readerCondition({ type, input }: ResolvedEndpoint): string | undefined {
  return sourceOrder(input!) === "single-reader" ? `the input "${type}" has no other reader` : undefined;
}

export function inferOrder(input: ResolvedInput, output: ResolvedOutput, hasHandlerKey: boolean): RouteOrder {
  const order = sourceOrder(input.input);
  const condition = readerCondition(input);
  const { keepsOrder } = input.input;
  const requirement = keepsOrder ? `the input "${input.type}" ${keepsOrder}` : requirementOf(output);

  let obstacle: string | undefined;
  if (order === "none") obstacle = `the input "${input.type}" has no order`;
  else if (input.input.listener) obstacle = `the input "${input.type}" returns a failure to its caller`;

  if (requirement && !obstacle) return { scope: "all", reason: requirement, condition };
  if (hasHandlerKey) return { scope: "key", reason: "the handler has a key", condition };
  // Whoever reads the output applies the changes. Concurrent requests have no order that could be kept.
  if (input.input.changes && !output.output.replies && !obstacle)
    return { scope: "all", reason: `the output "${output.type}" passes on change events`, condition };
  return { scope: "none", reason: obstacle ?? `the output "${output.type}" does not replace records by key` };
}

/** Why an output, or one nested in it, needs the order. The endpoints of middlewares receive other messages. */
function requirementOf({ type, output, children, middlewares }: ResolvedEndpoint): string | undefined {
  if (!output) return undefined;

  const ofMiddlewares = new Set(middlewares.flatMap((middleware) => middleware.children));
  const nested = children.filter((child) => !ofMiddlewares.has(child)).map(requirementOf);
  if (nested.some(Boolean) || !overwrites(output)) return nested.find(Boolean);

  const reason = output.keepsOrder ?? (output.appliesChanges ? "applies changes" : "replaces records by key");
  return `the output "${type}" ${reason}`;
}
