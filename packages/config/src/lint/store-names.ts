import type { Registry } from "@mqb/core";
import { storeScheme } from "@mqb/sdk";
import type {} from "@mqb/sdk/commands";
import type { Path } from "../document/source-map.ts";
import type { LintContext } from "./context.ts";
import { problem, type RouteProblem } from "./lint.ts";

interface StateTable {
  readonly route: string;
  readonly step: string;
  readonly path: Path;
  /** Equal for steps that get the same table. */
  readonly key: string;
}

/** Rejects routes such as `orders-eu` and `orders_eu` whose steps would share a table that is named after the route. */
export function collidingTables(routes: readonly LintContext[], registry: Registry): RouteProblem[] {
  const tables = [...Map.groupBy(routes, ({ name }) => tableNameOf(name)).values()]
    .flatMap((similar) => (similar.length > 1 ? similar : []))
    .flatMap((route) => tablesOf(route, registry));

  return tables.flatMap(({ route, step, path, key }) => {
    const owner = tables.find((table) => table.key === key)?.route;
    if (owner === route) return [];

    const message = `routes "${owner}" and "${route}" would share the state of "${step}", because their names give the same table name`;
    const hint = "give one of the steps another `store`, or name a table for it";
    return [{ route, problem: problem("error", "MQB_LINT_STORE_NAME", path, message, hint) }];
  });
}

/** Rejects steps that name the same table for their rows, because each would send the rows of both. */
export function sharedRowTables(routes: readonly LintContext[], { service }: Registry): RouteProblem[] {
  const owners = new Map<string, { readonly route: string; readonly step: string }>();

  return routes.flatMap(({ name: route, plan }) =>
    plan.input.middlewares.flatMap(({ name: step, path, config, definition }) => {
      const url = definition.commands?.storeUrl?.(config, { route, service });
      if (url === undefined) return [];

      const owner = owners.get(url);
      if (!owner) owners.set(url, { route, step });
      // `collidingTables` reports the names that give the same default table.
      if (!owner || (owner.step === step && tableNameOf(owner.route) === tableNameOf(route))) return [];

      const sharers =
        owner.route === route
          ? `"${owner.step}" and "${step}" would share their rows`
          : `routes "${owner.route}" and "${route}" would share the rows of "${step}"`;
      const message = `${sharers}, because their stores name the same table`;
      return [{ route, problem: problem("error", "MQB_LINT_STORE_NAME", path, message, "name a table for each") }];
    }),
  );
}

/** The stores derive the names of mq-bridge, which SQL servers compare without case. */
function tableNameOf(route: string): string {
  return route.replace(/\W/g, "_").toLowerCase();
}

function tablesOf({ name: route, endpoints }: LintContext, registry: Registry): StateTable[] {
  return endpoints
    .flatMap(({ endpoint }) => endpoint.middlewares)
    .flatMap(({ name: step, path, config, definition }) => {
      const { store, namesTableAfterRoute } = definition.commands?.state?.(config) ?? {};
      if (store === undefined) return [];

      const commands = registry.store(storeScheme(store) ?? "file")?.definition.commands;
      if (!namesTableAfterRoute && !commands?.namesTableAfterRoute?.(store)) return [];
      return [{ route, step, path, key: JSON.stringify([step, store, tableNameOf(route)]) }];
    });
}
