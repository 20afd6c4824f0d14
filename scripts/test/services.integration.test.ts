import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import redis from "../services.d/redis.mjs";
import { isCondaInstalled } from "../services-lib/conda.mjs";
import { probe } from "../services-lib/probe.mjs";
import { requireService } from "./require-service.ts";
import { freePort, scratchFolder, servicesIn } from "./services-call.ts";

const missing = await requireService("redis", async () =>
  isCondaInstalled(redis[0]?.conda ?? []) ? undefined : "it is not installed",
);

// These tests run in order and share state.
describe.skipIf(missing !== undefined)("scripts/services with a real Redis", () => {
  const folder = scratchFolder();
  const record = join(folder, "run", "redis.json");
  let port = 0;
  let services = servicesIn(folder);

  const send = async (command: string, minBytes: number) => (await probe(port, `${command}\r\n`, minBytes)).toString();
  const pid = (): number => JSON.parse(readFileSync(record, "utf8")).processes[0].pid;
  const state = async () => /^redis +(\w+)/m.exec((await services("status", "redis")).stdout)?.[1];

  beforeAll(async () => {
    port = await freePort();
    services = servicesIn(folder, { MQB_SERVICES_REDIS_PORT: `${port}` });
  });
  afterAll(async () => {
    await services("wipe", "redis");
    rmSync(folder, { recursive: true, force: true });
  });

  it("rejects a port that is in use", async () => {
    const other = createServer();
    await new Promise<void>((resolve) => other.listen(port, "127.0.0.1", resolve));
    const result = await services("up", "redis");
    await new Promise((resolve) => other.close(resolve));
    expect(result).toMatchObject({ code: 1, stderr: `redis: port ${port} is in use by another process\n` });
  });

  it("returns from up when the server responds", async () => {
    expect(await services("up", "redis")).toMatchObject({ code: 0, stderr: "" });
    expect(await send("PING", 7)).toBe("+PONG\r\n");
    expect(await state()).toBe("up");
    expect((await services("status", "redis")).code).toBe(0);
  });

  it("is not restarted by a second up", async () => {
    const before = pid();
    expect((await services("up", "redis")).stdout).toBe("redis: already running\n");
    expect(pid()).toBe(before);
  });

  it("prints its address", async () => {
    expect((await services("env", "redis")).stdout).toBe(`export MQB_TEST_REDIS_URL='redis://127.0.0.1:${port}'\n`);
    expect((await services("env")).stdout).toContain(`redis://127.0.0.1:${port}`);
  });

  it("preserves data across a kill", async () => {
    expect(await send("SET kept yes", 5)).toBe("+OK\r\n");
    expect(await services("kill", "redis")).toMatchObject({ code: 0, stdout: "redis: killed\n" });
    await expect(send("PING", 7)).rejects.toThrow(/ECONNREFUSED/);
    expect(await state()).toBe("down");
    expect((await services("up", "redis")).code).toBe(0);
    expect(await send("GET kept", 9)).toBe("$3\r\nyes\r\n");
  });

  it("detects and restarts a crashed server", async () => {
    process.kill(pid(), "SIGKILL");
    await expect.poll(state, { interval: 20 }).toBe("dead");
    expect((await services("status")).code).toBe(1);
    expect((await services("up", "redis")).code).toBe(0);
    expect(await send("PING", 7)).toBe("+PONG\r\n");
  });

  it("keeps its port open without responding while paused, and responds after resume", async () => {
    expect((await services("pause", "redis")).code).toBe(0);
    await expect(send("PING", 7)).rejects.toThrow(/did not respond/);
    expect(await state()).toBe("paused");
    expect((await services("status", "redis")).code).toBe(1);
    expect((await services("up", "redis")).stderr).toMatch(/redis: paused: run resume first/);
    expect((await services("resume", "redis")).code).toBe(0);
    expect(await send("PING", 7)).toBe("+PONG\r\n");
  });

  it("stops a paused server", async () => {
    await services("pause", "redis");
    expect(await services("down", "redis")).toMatchObject({ code: 0, stderr: "" });
    expect((await services("up", "redis")).code).toBe(0);
  });

  it("restarts as a new process with the same data", async () => {
    const before = pid();
    expect((await services("restart", "redis")).code).toBe(0);
    expect(pid()).not.toBe(before);
    expect(await send("GET kept", 9)).toBe("$3\r\nyes\r\n");
  });

  it("starts one server for concurrent calls", async () => {
    await services("down", "redis");
    const calls = await Promise.all([1, 2, 3].map(() => services("up", "redis")));
    expect(calls.map(({ code }) => code)).toEqual([0, 0, 0]);
    expect(calls.filter(({ stdout }) => stdout.includes("already"))).toHaveLength(2);
  });

  it("is stopped by down, which is idempotent", async () => {
    expect((await services("down", "redis")).code).toBe(0);
    await expect(send("PING", 7)).rejects.toThrow(/ECONNREFUSED/);
    expect(await services("down", "redis")).toMatchObject({ code: 0, stdout: "redis: already stopped\n" });
    expect(await state()).toBe("down");
  });

  it("quotes the log of a server that cannot start, and leaves nothing behind", async () => {
    rmSync(join(folder, "data", "redis"), { recursive: true });
    writeFileSync(join(folder, "data", "redis"), "a file where the folder should be");
    expect((await services("up", "redis")).code).toBe(1);
    expect(await state()).toBe("down");
    await services("wipe", "redis");

    await services("up", "redis");
    await services("down", "redis");
    const parts = join(folder, "data", "redis", "appendonlydir");
    writeFileSync(join(parts, "appendonly.aof.manifest"), "not a manifest\n");
    const result = await services("up", "redis");
    expect(result.code).toBe(1);
    expect(result.stderr).toMatch(/redis: exited during startup\n[\s\S]*manifest/);
    expect(await state()).toBe("down");
  });

  it("is empty after wipe", async () => {
    expect((await services("wipe", "redis")).stdout).toBe("redis: wiped\n");
    expect(existsSync(join(folder, "data", "redis"))).toBe(false);
    expect((await services("up", "redis")).code).toBe(0);
    expect(await send("GET kept", 5)).toBe("$-1\r\n");
  });
});
