import { randomBytes } from "node:crypto";
import { appendFileSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { type Running, startCli } from "./support/cli.ts";
import { fileContains } from "./support/files.ts";
import { folderPerTest } from "./support/folder.ts";

const folder = folderPerTest();

const follow = (name: string, target = name): string =>
  `  ${name}:\n    input: { file: { path: in.txt, format: raw, mode: subscribe } }\n    output: { file: { path: ${target}.txt, format: raw } }\n`;
const configuration = (...routes: string[]): string => `routes:\n${routes.join("")}`;

/** Runs the test while the CLI is running, then stops it. */
async function running(flags: readonly string[], test: (run: Running) => Promise<void>): Promise<void> {
  folder.write("in.txt", "");
  const run = startCli(["run", "--no-metrics", ...flags], { cwd: folder.path });
  try {
    await run.stderr(/Started/);
    await test(run);
  } finally {
    run.child.kill();
    expect((await run.done).code).toBe(0);
  }
}

async function arrives(target: string, line: string): Promise<void> {
  appendFileSync(join(folder.path, "in.txt"), `${line}\n`);
  await fileContains(join(folder.path, target), line);
}

describe("a changed configuration", () => {
  it("is applied on SIGHUP, which restarts only the changed routes", async () => {
    folder.write("config.yml", configuration(follow("same"), follow("moves", "old"), follow("goes")));
    await running([], async ({ child, stderr }) => {
      await arrives("same.txt", "one");
      await fileContains(join(folder.path, "old.txt"), "one");
      await fileContains(join(folder.path, "goes.txt"), "one");
      folder.write("config.yml", configuration(follow("same"), follow("moves", "new"), follow("comes")));
      child.kill("SIGHUP");
      await stderr(/configuration reloaded added=1 changed=1 removed=1 unchanged=1/);
      await arrives("new.txt", "two");
      await fileContains(join(folder.path, "comes.txt"), "two");
      await fileContains(join(folder.path, "same.txt"), "two");
      expect(readFileSync(join(folder.path, "old.txt"), "utf8")).toBe("one\n");
      expect(readFileSync(join(folder.path, "goes.txt"), "utf8")).toBe("one\n");
    });
  });

  it("is applied when the file changes with --watch", async () => {
    folder.write("config.yml", configuration(follow("first")));
    await running(["--watch"], async ({ stderr }) => {
      folder.write("config.yml", configuration(follow("first"), follow("second")));
      await stderr(/configuration reloaded added=1/);
      await arrives("second.txt", "one");
    });
  });
});

it("--watch restarts a route when Kubernetes swaps the link to its secret", async () => {
  const mount = (version: string): void => {
    folder.write(`secrets/${version}/key`, randomBytes(32).toString("base64"));
    symlinkSync(version, join(folder.path, "secrets/next"));
    renameSync(join(folder.path, "secrets/next"), join(folder.path, "secrets/..data"));
  };
  mount("v1");
  symlinkSync("..data/key", join(folder.path, "secrets/key"));
  const encryption = (key: string): string => `middlewares: [{ encryption: { key: "\${file:secrets/${key}}" } }],`;
  const sealing = `  seal: { input: { file: { path: in.txt, format: raw } }, output: { ${encryption("key")} memory: { topic: t } } }\n`;
  const opening = `  open: { input: { ${encryption("v2/key")} memory: { topic: t } }, output: { file: { path: out.txt, format: raw } } }\n`;
  folder.write("config.yml", configuration(sealing));
  await running(["--watch"], async ({ stderr }) => {
    mount("v2");
    await stderr(/configuration reloaded added=0 changed=1/);
    folder.write("config.yml", configuration(sealing, opening));
    await stderr(/configuration reloaded added=1 changed=0/);
    await arrives("out.txt", "one");
  });
});

describe("the process", () => {
  it.each(["SIGTERM", "SIGINT"] as const)("stops its routes on %s and exits with 0", async (signal) => {
    folder.write("config.yml", configuration(follow("orders")));
    await running([], async ({ child, done }) => {
      await arrives("orders.txt", "one");
      child.kill(signal);
      expect(await done).toMatchObject({ code: 0, stdout: "" });
    });
  });

  it("exits with 1 if it abandons a batch after MQB_SHUTDOWN_TIMEOUT", async () => {
    folder.write("config.yml", "r: { input: { static: x }, output: { stuck: {} }, batch_size: 1 }");
    const plugin = fileURLToPath(new URL("fixtures/stuck.mjs", import.meta.url));
    const env = { MQB_SHUTDOWN_TIMEOUT: "0.2s" };
    const run = startCli(["run", "--no-metrics", "--plugin", plugin], { cwd: folder.path, env });
    await run.stderr(/^stuck$/m);
    run.child.kill("SIGTERM");
    const { code, stderr } = await run.done;
    expect(code).toBe(1);
    expect(stderr).toMatch(/grace period of 200 ms[\s\S]*MQB_HOST_ABANDONED.*\n +route r: abandoned 1 messages/);
  });

  it("waits for a signal if there is nothing to run", async () => {
    const run = startCli(["--no-metrics"], { cwd: folder.path });
    await run.stderr(/nothing to run/);
    run.child.kill("SIGTERM");
    expect(await run.done).toMatchObject({ code: 0, stdout: "" });
  });

  it("reads variables from .env", async () => {
    folder.write(".env", "MQB__LOG_LEVEL=warn\n");
    expect((await folder.mqb(["config", "show"])).stdout).toContain('log_level: "warn"');
  });

  it("holds an exclusive lock on its deduplication keys", async () => {
    const middlewares =
      'middlewares: [{ deduplication: { store: "file:state", ttl_seconds: 60, key: "${message:payload}" } }],';
    folder.write("config.yml", configuration(follow("orders")).replace("input: {", `input: { ${middlewares}`));
    await running([], async ({ child }) => {
      await arrives("orders.txt", "one");
      await expect.poll(async () => (await folder.mqb(["state", "check"])).stdout).toContain("1 keys");
      for (const args of [["--no-metrics"], ["state", "repair", "state"]])
        expect(await folder.mqb(args)).toMatchObject({
          code: 1,
          stderr: expect.stringContaining(`process ${child.pid}`),
        });
    });
  });

  it("logs a dropped row of a running copy immediately", async () => {
    folder.write("in.txt", "not json\n");
    const run = startCli(["copy", "in.txt", "out.csv", "--follow"], { cwd: folder.path });
    await run.stderr(/^error: /m);
    run.child.kill("SIGTERM");
    expect((await run.done).code).toBe(1);
  });
});
