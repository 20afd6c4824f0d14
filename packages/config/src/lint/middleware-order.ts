import type { Problem } from "@mqb/core";
import type { Side } from "@mqb/core/plugin";
import {
  annotatedFields,
  annotationOf,
  type Component,
  type EndpointComponent,
  type LintContext,
  settingOf,
} from "./context.ts";
import { problem } from "./lint.ts";

/** `x-mqb-order`: a constraint on the position of a middleware in the list. */
interface OrderRule {
  readonly side: Side;
  readonly others: readonly string[];
  /** When this middleware must run relative to the other. The last list entry runs first. */
  readonly handles: "before" | "after";
  /** The consequence of the wrong order, as a full sentence. */
  readonly consequence: string;
  readonly level?: "warning" | "note";
}

export function middlewareOrder({ endpoints, isExpanded }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) =>
    endpoint.middlewares.flatMap((middleware, at) => misplaced(middleware, at, endpoint, isExpanded)),
  );
}

function misplaced(
  middleware: Component,
  at: number,
  { middlewares }: EndpointComponent,
  isExpanded: boolean,
): Problem[] {
  const rules = annotationOf<readonly OrderRule[]>(middleware, "order") ?? [];
  return rules.flatMap(({ side, others, handles, consequence, level = "warning" }) => {
    if (side !== middleware.side) return [];
    const violates = (other: Component, position: number): boolean =>
      others.includes(other.name) && (handles === "before" ? position > at : position < at);
    const other = middlewares.find(violates);
    if (!other) return [];
    const message = `"${middleware.name}" handles messages ${handles === "before" ? "after" : "before"} "${other.name}": ${consequence}`;
    const hint = isExpanded
      ? `put the step "${middleware.name}" ${handles} "${other.name}"`
      : `middlewares run from last to first: put "${middleware.name}" ${handles === "before" ? "below" : "above"} "${other.name}"`;
    return [problem(level, "MQB_LINT_ORDER", middleware.path, message, hint)];
  });
}

/** `x-mqb-inside`: composite endpoints whose children the middleware should be applied to instead. */
interface InsideRule {
  readonly others: readonly string[];
  /** Settings with which the middleware may wrap the composite endpoint. */
  readonly unless?: Readonly<Record<string, unknown>>;
  /** The consequence of violating the rule, as a full sentence. */
  readonly consequence: string;
}

export function wrapsComposite({ endpoints, isExpanded }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) =>
    endpoint.middlewares.flatMap((middleware) => checkWrapping(middleware, endpoint, isExpanded)),
  );
}

function checkWrapping(middleware: Component, { name }: EndpointComponent, isExpanded: boolean): Problem[] {
  const rules = annotationOf<readonly InsideRule[]>(middleware, "inside") ?? [];
  return rules.flatMap(({ others, unless = {}, consequence }) => {
    if (
      !others.includes(name) ||
      Object.entries(unless).some(([field, value]) => settingOf(middleware, field) === value)
    )
      return [];
    const message = `"${middleware.name}" wraps "${name}": ${consequence}`;
    const hint = `move it to the ${isExpanded ? "steps of each nested source" : "middlewares of each nested input"}`;
    return [problem("warning", "MQB_LINT_ORDER", middleware.path, message, hint)];
  });
}

/** Warns if a timeout (`x-mqb-send-timeout`) is shorter than the delays of an inner middleware (`x-mqb-send-delay`). */
export function shortTimeout({ endpoints }: LintContext): Problem[] {
  return endpoints.filter(({ side }) => side === "output").flatMap(shortTimeoutsOf);
}

function shortTimeoutsOf({ middlewares }: EndpointComponent): Problem[] {
  return middlewares.flatMap((outer, index) =>
    timesOf(outer, "send-timeout").flatMap((limit) => {
      // The last entry is the outermost, so earlier entries run inside it.
      const waits = middlewares
        .slice(0, index)
        .flatMap((component) => timesOf(component, "send-delay").map((wait) => ({ ...wait, component })));
      const total = waits.reduce((sum, { ms }) => sum + ms, 0);
      if (total < limit.ms || total === 0) return [];
      const innerDelays = waits
        .filter(({ ms }) => ms > 0)
        .map(({ component, field, ms }) => `"${component.name}" (${field}: ${ms})`)
        .join(" and ");
      const message = `${limit.field} of "${outer.name}" is ${limit.ms}, and a send may wait that long in ${innerDelays}, so it can time out before it is attempted`;
      const hint = `raise ${limit.field}, or write "${outer.name}" above the step that waits`;
      return [problem("warning", "MQB_LINT_TIMEOUT", [...outer.path, limit.field], message, hint)];
    }),
  );
}

function timesOf(component: Component, annotation: string): { readonly field: string; readonly ms: number }[] {
  return annotatedFields(component, annotation).flatMap((field) => {
    const ms = settingOf(component, field);
    return typeof ms === "number" ? [{ field, ms }] : [];
  });
}

/** Warns if the `x-mqb-identity` field is omitted and the source generates new message IDs on every read. */
export function unstableIds({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap(({ endpoint, middlewares, name }) =>
    endpoint.input?.stableIds === false
      ? middlewares.flatMap((middleware) => {
          const field = annotationOf<string>(middleware, "identity");
          if (field === undefined || settingOf(middleware, field) != null) return [];
          const message = `without "${field}", "${middleware.name}" uses the message_id, which "${name}" regenerates on every read, so duplicates are never detected`;
          const hint = `set ${field} to a value of the message, such as \${payload:order_id}`;
          return [problem("warning", "MQB_LINT_UNSTABLE_IDS", middleware.path, message, hint)];
        })
      : [],
  );
}
