import { checkRoute, type Registry, type RoutePlan } from "@mqb/core";
import { API_VERSION, definePlugin, type Plugin, type References } from "@mqb/core/plugin";
import { isIgnoredOption, lintRoute } from "../lint/index.ts";
import { stepRules } from "../lint/step-rules.ts";
import { expandEndpoint, expandRoute } from "./expand.ts";

/**
 * Lets an application write routes in the short form, with the meaning that they have in a configuration. Variables are not
 * substituted.
 * @example
 * const bridge = createBridge({ registry: createRegistry([standard, file, kafka, uris]) });
 * bridge.route("orders", { from: "kafka://localhost:9092/orders", to: "orders.jsonl" });
 */
export const uris: Plugin = definePlugin({
  name: "@mqb/config",
  apiVersion: API_VERSION,
  services: {
    uris: {
      route: (name, route, registry, options) => expandRoute(name, route, registry as Registry, options),
      lint(name, config, plan, problems) {
        const all = [...problems, ...lintRoute({ name, config, plan: plan as RoutePlan, isExpanded: true })];
        return all.map((problem) => (isIgnoredOption(problem) ? { ...problem, level: "error" } : problem));
      },
      check(registry, name, config, references) {
        const { plan, problems } = checkRoute(registry as Registry, name, config, references as References);
        const all = [...problems, ...(plan ? stepRules({ plan }) : [])];
        return plan && !all.some(({ level }) => level === "error") ? { plan, problems: all } : { problems: all };
      },
      endpoint: (uri, side, registry) => expandEndpoint(uri, side, registry as Registry),
    },
  },
});
