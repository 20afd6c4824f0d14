import { API_VERSION, definePlugin } from "@mqb/sdk";
import { verifyTables } from "./verify/verify.ts";

export { verifyTables };

/** Enables `mqb verify`. */
export default definePlugin({
  name: "@mqb/verify",
  apiVersion: API_VERSION,
  services: { verify: verifyTables },
});
