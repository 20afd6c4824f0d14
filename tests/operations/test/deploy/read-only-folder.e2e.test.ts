import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";

const MQB = fileURLToPath(new URL("../../../../mqb", import.meta.url));
const ROW = '{"id":1}\n';

/** Arguments of `unshare` that run a command with a read-only mount as its working folder, like a pod without a volume. */
const MOUNT = ["-rm", "sh", "-c", 'mount --bind -o ro "$PWD" "$PWD" && cd "$PWD" && exec "$@"', "sh"];
// Permissions do not stop root, so they are only the fallback.
const canMount = spawnSync("unshare", [...MOUNT, "true"]).status === 0;
const obeysPermissions = process.platform !== "win32" && process.getuid?.() !== 0;

/** A source and a target that keep nothing in the working folder. */
const from = { uri: "../in.jsonl", checkpoint_store: "file:../position.json" };
const to = "../out.jsonl";

/** Creates the working folder `data`. Its parent stays writable, and has the configuration and the source. */
async function createPod() {
  const folder = await TempDir.create();
  const cwd = folder.file("data");
  mkdirSync(cwd);
  await folder.write("in.jsonl", ROW);
  onTestFinished(async () => {
    chmodSync(cwd, 0o755);
    await folder.remove();
  });

  const env = { MQB_NO_BUILD: "1", NO_COLOR: "1", XDG_RUNTIME_DIR: folder.path };
  return {
    folder,
    delivered: () => (existsSync(folder.file("out.jsonl")) ? readFileSync(folder.file("out.jsonl"), "utf8") : ""),

    /** Runs a command while the folder is still writable. */
    prepare: (...args: string[]) =>
      expect(spawnSync(MQB, args, { cwd, env: { ...process.env, ...env } }).status).toBe(0),

    async run(route: object) {
      const config = await folder.write("mqb.yaml", JSON.stringify({ routes: { orders: route } }));
      const args = ["run", "-c", config, "--no-metrics"];
      if (canMount) return runProcess({ command: "unshare", args: [...MOUNT, MQB, ...args], cwd, env });

      chmodSync(cwd, 0o555);
      return runProcess({ command: MQB, args, cwd, env });
    },
  };
}

describe.runIf(canMount || obeysPermissions)("in a read-only working folder", () => {
  const table = "sqlite://../shop.db?table=orders";
  const total = { key: "${payload:id}", fields: { total: "count" }, into: "stats" };
  const dlq = { dlq: { endpoint: "dead.jsonl" } };

  it.each<[string, object]>([
    ["a dead_letter file", { dead_letter: "dead.jsonl" }],
    ["a dead_letter table in SQLite", { dead_letter: "sqlite://dead.db?table=dead" }],
    ["a dlq step", { to: { uri: to, steps: [dlq] } }],
    ["the checkpoint of a file", { from: "../in.jsonl" }],
    ["the checkpoint of a table", { from: `${table}&cursor_column=id` }],
    ["a checkpoint_store in SQLite", { from: { ...from, checkpoint_store: "sqlite://state.db" } }],
    ["a deduplication step", { steps: [{ deduplication: { key: "${payload:id}", ttl_seconds: 60 } }] }],
    ["an aggregate step", { steps: [{ aggregate: total }] }],
    ["the store of a schedule", { schedule: { cron: "@daily", store: "runs.json" } }],
    ["a target file", { to: "out.jsonl" }],
    ["a target file in a new folder", { to: "a/b/out.jsonl" }],
    ["a target file that the message names", { to: "${payload:id}.jsonl" }],
    ["a target folder", { to: "out/?format=jsonl" }],
    ["a target folder that the message names", { to: "out/${payload:id}/?format=parquet" }],
    ["the working folder as its target", { to: "./?format=jsonl" }],
    ["a local object store", { to: "local-store://./out?format=jsonl" }],
    ["a SQLite target", { to: "sqlite://out.db?table=orders" }],
    ["a spool", { to: "spool:queue" }],
    ["a sled queue", { to: "sled:queue" }],
  ])("a route with %s fails before it reads, and names persistence", async (_, options) => {
    const pod = await createPod();
    if (JSON.stringify(options).includes(table)) pod.prepare("copy", "../in.jsonl", table);

    await using mqb = await pod.run({ from, to, ...options });

    expect(await mqb.line(/Started \d|persistence/)).toContain("persistence");
    expect((await mqb.ended).code).not.toBe(0);
    expect(mqb.stderr).not.toMatch(/Started \d/);
    expect(pod.delivered()).toBe("");
  });

  it("a route fails if it cannot update the checkpoint of an earlier run", async () => {
    const pod = await createPod();
    const route = { from: "../in.jsonl", to };
    const config = await pod.folder.write("mqb.yaml", JSON.stringify({ routes: { orders: route } }));
    pod.prepare("run", "-c", config, "--drain");

    await using mqb = await pod.run(route);

    expect((await mqb.ended).code).not.toBe(0);
    expect(mqb.stderr).toContain("persistence");
  });

  it.each<[string, object]>([
    ["its files elsewhere", { dead_letter: "../dead.jsonl" }],
    ["step state in memory", { steps: [{ deduplication: { key: "id", ttl_seconds: 60, store: "memory://" } }] }],
    ["a database that it only reads", { from: "sqlite://shop.db?table=orders" }],
  ])("a route with %s runs", async (_, options) => {
    const pod = await createPod();
    pod.prepare("copy", "../in.jsonl", "sqlite://shop.db?table=orders");

    await using mqb = await pod.run({ from, to, ...options });

    await expect.poll(() => pod.delivered() || mqb.stderr).toBe(ROW);
  });
});
