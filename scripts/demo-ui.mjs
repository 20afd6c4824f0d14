// `npm run demo:ui`: serves the web console for the sample routes of demo/console.yaml. Arguments are passed to `mqb run`.
import { spawn } from "node:child_process";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./workspace.mjs";

const folder = join(root, "demo-data/console");
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
copyFileSync(join(root, "scripts/demo/console.yaml"), join(folder, "mqb.yaml"));
writeFileSync(join(folder, "orders.jsonl"), "");

const args = [join(root, "mqb"), "run", "--ui", "--no-metrics", ...process.argv.slice(2)];
const child = spawn(process.execPath, args, { cwd: folder, stdio: "inherit" });
// Ctrl-C reaches the child through the terminal, and a second signal would skip its graceful shutdown.
process.on("SIGINT", () => {});
process.on("SIGTERM", () => child.kill());
child.on("exit", (code) => (process.exitCode = code ?? 1));
