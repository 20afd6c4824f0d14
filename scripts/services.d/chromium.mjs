import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "chromium",
  description: "Headless Chromium, which Playwright controls through the DevTools protocol",
  packages: ["chromium"],
  user: "nobody",
  ports: { main: 29222 },
  isInstalled: () => existsSync("/usr/bin/chromium"),
  start(runtime) {
    const profile = join(runtime.data, "profile");
    rmSync(profile, { recursive: true, force: true });
    return runtime.spawn([
      "chromium",
      "--headless",
      // Containers lack the user namespaces and shared memory that Chromium expects.
      "--no-sandbox",
      "--disable-dev-shm-usage",
      "--disable-gpu",
      "--disable-background-networking",
      "--disable-component-update",
      "--no-proxy-server",
      `--user-data-dir=${profile}`,
      `--remote-debugging-port=${runtime.ports["main"]}`,
      "about:blank",
    ]);
  },
  async ready(runtime) {
    const url = `http://127.0.0.1:${runtime.ports["main"]}/json/version`;
    await (await fetch(url, { signal: AbortSignal.timeout(2000) })).json();
  },
  env: (runtime) => ({ MQB_TEST_CHROMIUM_URL: `http://127.0.0.1:${runtime.ports["main"]}` }),
};
