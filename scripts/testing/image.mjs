// The nightly job `image`: builds deploy/Dockerfile and runs a route in the image, with its own entry point, command and user.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { workspacePackages } from "../workspace.mjs";
import { buildImage } from "./image-engines.mjs";

const ROWS_PER_RUN = 1000;
/** Only detects a hang. */
const TIMEOUT_MS = 120_000;
/** It has no key, so it keeps a row that is delivered twice. */
const TABLE = "sqlite://shop.db?table=orders";

const scratch = mkdtempSync(join(tmpdir(), "mqb-image-"));
const config = join(scratch, "config");
mkdirSync(config);
chmodSync(scratch, 0o755);

/** @type {import("./image-engines.mjs").Image | undefined} */
let image;
try {
  image = buildImage(scratch, [`${config}:/etc/mqb:ro`]);
  await check(image);
} finally {
  image?.remove();
  rmSync(scratch, { recursive: true, force: true });
}

/** @param {import("./image-engines.mjs").Image} image */
async function check({ description, command }) {
  const mqb = (/** @type {string[]} */ ...args) =>
    execFileSync(...command(args), { encoding: "utf8", maxBuffer: 2 ** 26 });
  const routes = { orders: { from: "/etc/mqb/orders.jsonl", to: TABLE } };
  writeFileSync(join(config, "mqb.yaml"), JSON.stringify({ routes }));

  const listed = mqb("plugins", "list");
  for (const { name, folder } of workspacePackages()) {
    if (folder.startsWith("plugins/")) assert.ok(listed.includes(name), `the image lacks ${name}`);
  }
  // This loads every plugin.
  mqb("schema");

  // The second run must continue at the position that the first one stored in /data.
  const written = [];
  for (const start of [0, ROWS_PER_RUN]) {
    const rows = Array.from({ length: ROWS_PER_RUN }, (_, index) => `{"number":${start + index}}\n`);
    appendFileSync(join(config, "orders.jsonl"), rows.join(""));
    written.push(...rows);

    await runRoute(command([]));
    assert.equal(mqb("copy", TABLE, "-"), written.join(""));
  }

  process.stdout.write(`ok: ${written.length} rows and one restart; ${description}\n`);
}

/**
 * Runs the image's default command until it has delivered the new rows, and stops it as an orchestrator would.
 * @param {[string, string[]]} command
 */
async function runRoute(command) {
  const container = spawn(...command, { stdio: ["ignore", "inherit", "inherit"] });
  const exited = once(container, "exit");
  const deadline = Date.now() + TIMEOUT_MS;
  try {
    while ((await delivered()) < ROWS_PER_RUN) {
      assert.equal(container.exitCode, null, "the container has exited");
      assert.ok(Date.now() < deadline, "the route did not deliver its rows");
      await setTimeout(200);
    }
    assert.equal((await fetch("http://127.0.0.1:9090/health")).status, 200);
  } finally {
    if (container.exitCode === null) process.kill(innermostProcess(Number(container.pid)), "SIGTERM");
    await exited;
  }
  assert.equal(container.exitCode, 0);
}

/**
 * buildah turns a signal into SIGKILL, so it has to go to mqb directly. Docker's client has no children, and forwards it.
 * @param {number} pid
 * @returns {number}
 */
function innermostProcess(pid) {
  const child = Number.parseInt(spawnSync("pgrep", ["-P", String(pid)], { encoding: "utf8" }).stdout, 10);
  return Number.isNaN(child) ? pid : innermostProcess(child);
}

/** The number of messages that the route has delivered, or 0 if it does not serve its metrics yet. */
async function delivered() {
  const response = await fetch("http://127.0.0.1:9090/metrics").catch(() => undefined);
  const metrics = (await response?.text()) ?? "";
  return Number(/^mqb_\w+\{.*"delivered".*\} (\d+)$/m.exec(metrics)?.[1] ?? 0);
}
