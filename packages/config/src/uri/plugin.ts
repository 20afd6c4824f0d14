import { API_VERSION, definePlugin, type Plugin } from "@mqb/core/plugin";
import { endpointFromUri } from "./endpoint.ts";

/**
 * Lets an application write endpoints as URIs or paths, as on the command line. Variables are not substituted.
 * @example
 * const bridge = createBridge({ registry: createRegistry([file, kafka, uris]) });
 * bridge.route("orders", { input: "kafka://localhost:9092/orders?group_id=app", output: "orders.jsonl" });
 */
export const uris: Plugin = definePlugin({
  name: "@mqb/config",
  apiVersion: API_VERSION,
  services: { uris: { endpoint: endpointFromUri } },
});
