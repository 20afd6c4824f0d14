// Helpers for the steps that declare `commands.stores`. Their deliveries are not those of the source.

import type { Registry, ResolvedMiddleware, RoutePlan } from "@mqb/core";
import type { MiddlewareDefinition } from "@mqb/core/plugin";
import type {} from "@mqb/sdk/commands";

type Open = NonNullable<MiddlewareDefinition["input"]>;

/** The step that replaces the messages of the source with rows of totals. */
export function totalsStepOf({ input }: RoutePlan): ResolvedMiddleware | undefined {
  return input.middlewares.find(computesTotals);
}

export function computesTotals({ definition }: ResolvedMiddleware): boolean {
  return definition.commands?.stores === "totals";
}

/** Wraps a registry so that `wrap` replaces the `input` of each step that stores one of `kinds`. */
export function wrapStoringSteps(
  registry: Registry,
  kinds: readonly ("messages" | "totals")[],
  wrap: (open: Open) => Open,
): Registry {
  return {
    ...registry,
    middleware(name) {
      const found = registry.middleware(name);
      const { input, commands } = found?.definition ?? {};
      if (!found || !input || !commands?.stores || !kinds.includes(commands.stores)) return found;
      return { ...found, definition: { ...found.definition, input: wrap(input) } };
    },
  };
}
