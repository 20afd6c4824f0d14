import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { problem } from "./lint.ts";
import { type EndpointPart, factOf, type Part, type Subject } from "./subject.ts";

/** `x-mqb-inside`: composite endpoints whose children the middleware should be applied to instead. */
interface InsideRule {
  readonly others: readonly string[];
  /** Settings with which the middleware may wrap the composite endpoint. */
  readonly unless?: Readonly<Record<string, unknown>>;
  /** The consequence of violating the rule, as a full sentence. */
  readonly otherwise: string;
}

export function inside({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap((endpoint) => endpoint.middlewares.flatMap((one) => around(one, endpoint)));
}

function around(one: Part, { name }: EndpointPart): Problem[] {
  const rules = factOf<readonly InsideRule[]>(one, "inside") ?? [];
  return rules.flatMap(({ others, unless = {}, otherwise }) => {
    if (!others.includes(name) || Object.entries(unless).some(([field, value]) => settingOf(one, field) === value))
      return [];
    const message = `"${one.name}" stands around "${name}": ${otherwise}`;
    return [problem("warning", "MQB_LINT_ORDER", one.path, message, "move it to the middlewares of each nested input")];
  });
}

function settingOf({ config }: Part, field: string): unknown {
  return isMap(config) ? config[field] : undefined;
}
