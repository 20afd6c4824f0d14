// node library.mjs JSON: runs one route to its end through the `@mqb/bridge` of the checkout `root`.
import { join } from "node:path";

const { root, plugins, route } = JSON.parse(process.argv[2]);
const load = (folder) => import(join(root, folder, "dist/index.js"));

const { createBridge } = await load("packages/bridge");
const bridge = createBridge({ plugins: await Promise.all(plugins.map((name) => load(`plugins/${name}`))) });
if (route.handler) route.handler = (await import(route.handler)).default;

const running = bridge.route("bench", route);
await running.start();
await running.done;
await bridge.stop();
if (running.status().state === "failed") process.exitCode = 1;
