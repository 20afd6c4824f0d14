import { existsSync } from "node:fs";

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "logrotate",
  description: "The logrotate program, which the tests run themselves",
  packages: ["logrotate"],
  ports: {},
  isInstalled: () => existsSync("/usr/sbin/logrotate"),
  ready: async () => {},
  env: () => ({}),
};
