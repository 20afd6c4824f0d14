import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "chromium",
  about: "Headless Chromium, which Playwright controls through the DevTools protocol",
  packages: ["chromium"],
  user: "nobody",
  ports: { main: 29222 },
  isInstalled: () => existsSync("/usr/bin/chromium"),
  start(means) {
    const profile = join(means.data, "profile");
    rmSync(profile, { recursive: true, force: true });
    return means.spawn([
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
      `--remote-debugging-port=${means.ports["main"]}`,
      "about:blank",
    ]);
  },
  async ready(means) {
    const url = `http://127.0.0.1:${means.ports["main"]}/json/version`;
    await (await fetch(url, { signal: AbortSignal.timeout(2000) })).json();
  },
  env: (means) => ({ MQB_TEST_CHROMIUM_URL: `http://127.0.0.1:${means.ports["main"]}` }),
};
