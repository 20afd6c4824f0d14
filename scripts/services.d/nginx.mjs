import { existsSync } from "node:fs";

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "nginx",
  description: "Debian's nginx, which the tests run themselves to get a real access log",
  packages: ["nginx"],
  ports: {},
  isInstalled: () => existsSync("/usr/sbin/nginx"),
  ready: async () => {},
  env: () => ({}),
};
