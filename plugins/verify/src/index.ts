import { API_VERSION, definePlugin } from "@mqb/sdk";
import { switchOver } from "./switchover/switchover.ts";
import { verifyTables } from "./verify/verify.ts";

export { switchOver, verifyTables };

/** Enables `mqb verify` and `mqb switchover`. */
export default definePlugin({
  name: "@mqb/verify",
  apiVersion: API_VERSION,
  services: { verify: verifyTables, switchover: switchOver },
});
