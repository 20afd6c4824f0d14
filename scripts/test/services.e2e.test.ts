import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { identify, isAlive, signal } from "../services-lib/processes.mjs";
import { root } from "../workspace.mjs";
import { scratchFolder, servicesIn } from "./services-call.ts";

const folder = scratchFolder();
const services = servicesIn(folder);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

// Requires /proc, so Linux only.
const linux = process.platform === "linux";

describe.skipIf(!linux)("scripts/services", () => {
  it("prints usage and exits with 2 without arguments", async () => {
    const result = await services();
    expect(result.code).toBe(2);
    expect(result.stderr).toMatch(/usage: scripts\/services COMMAND NAME[\s\S]*\n {2}redis /);
  });

  it("rejects an unknown command or server", async () => {
    expect(await services("start", "redis")).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/command: start/),
    });
    expect(await services("up", "reddis")).toMatchObject({ code: 2, stderr: expect.stringMatching(/server: reddis/) });
    expect(await services("wipe")).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/wipe requires a server name/),
    });
  });

  it.each([
    ["its input closes", (holder: ChildProcess) => holder.stdin?.end()],
    ["it is killed", (holder: ChildProcess) => holder.kill("SIGKILL")],
  ])("lock excludes other callers until %s", async (_, release) => {
    const env = { ...process.env, MQB_SERVICES_DIR: folder };
    const isFree = () => spawnSync("flock", ["-n", join(folder, "lock/redis-spare.tests.lock"), "true"]).status === 0;

    const holder = spawn(join(root, "scripts/services"), ["lock", "redis-spare"], { env });
    await once(holder.stdout, "data");
    expect(isFree()).toBe(false);

    release(holder);
    await expect.poll(isFree).toBe(true);
  });

  it("rejects a port in the ephemeral range", async () => {
    const result = await servicesIn(folder, { MQB_SERVICES_REDIS_PORT: "40000" })("env", "redis");
    expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(/MQB_SERVICES_REDIS_PORT=40000: a port/) });
  });

  it("never signals a process that reuses a server's pid", async () => {
    const unrelated = await spawnIdleProcess();
    const known = identify(unrelated.pid ?? 0);
    const earlier = { ...known, start: `${Number(known?.start) - 1}` };
    mkdirSync(join(folder, "run"), { recursive: true });
    writeFileSync(join(folder, "run", "redis.json"), JSON.stringify({ processes: [earlier], ports: { main: 26379 } }));

    expect((await services("status")).stdout).toMatch(/^redis +dead/m);
    expect((await services("pause", "redis")).stderr).toBe("redis: not running\n");
    expect((await services("kill", "redis")).code).toBe(0);
    expect((await services("status")).stdout).not.toMatch(/dead/);

    expect(unrelated.exitCode ?? unrelated.signalCode).toBeNull();
    unrelated.kill("SIGKILL");
    await once(unrelated, "exit");
  });
});

describe.skipIf(!linux)("processes", () => {
  it("distinguishes running from exited processes", async () => {
    const child = await spawnIdleProcess();
    const known = identify(child.pid ?? 0);
    if (known === undefined) throw new Error("the child is not running");
    expect(isAlive(known)).toBe(true);
    expect(signal(known, "SIGKILL")).toBe(true);
    await once(child, "exit");
    expect(isAlive(known)).toBe(false);
    expect(signal(known, "SIGKILL")).toBe(false);
  });

  it("does not signal a process of another boot", async () => {
    const child = await spawnIdleProcess();
    const known = identify(child.pid ?? 0);
    if (known === undefined) throw new Error("the child is not running");
    expect(signal({ ...known, boot: "another" }, "SIGKILL")).toBe(false);
    child.kill("SIGKILL");
    await once(child, "exit");
  });
});

async function spawnIdleProcess(): Promise<ChildProcess> {
  const child = spawn("sleep", ["600"], { stdio: "ignore" });
  await once(child, "spawn");
  return child;
}
