import { API_VERSION, definePlugin } from "@mqb/sdk";
import { parseCron } from "./cron.ts";
import { ScheduledRoute } from "./scheduled-route.ts";

/** Enables the `schedule` option of routes. */
export default definePlugin({
  name: "@mqb/schedule",
  apiVersion: API_VERSION,
  services: { scheduler: { parse: parseCron, createRoute: (context) => new ScheduledRoute(context) } },
});
