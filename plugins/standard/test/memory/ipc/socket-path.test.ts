import { once } from "node:events";
import { chmod, mkdir, stat } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { codeOf, describeError } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { IpcAddress } from "../../../src/memory/address.ts";
import { resolveConnectPath, resolveListenPath, type SocketEnvironment } from "../../../src/memory/ipc/socket-path.ts";

const named: IpcAddress = { url: "ipc://jobs", kind: "name", name: "jobs" };
const mode = async (path: string): Promise<string> => ((await stat(path)).mode & 0o777).toString(8);

/** A regular file replaces `/run`, so that even root cannot create a directory there. */
async function environmentIn(dir: TempDir, changes: Partial<SocketEnvironment> = {}): Promise<SocketEnvironment> {
  await dir.write("run", "");
  await dir.write("tmp-is-a-file", "");
  await mkdir(dir.file("tmp"));
  return { run: dir.file("run"), runtimeDir: undefined, tmp: dir.file("tmp"), user: process.getuid!(), ...changes };
}

async function rejection(promise: Promise<unknown>): Promise<unknown> {
  return await promise.then(
    () => undefined,
    (error: unknown) => error,
  );
}

async function listenAt(path: string) {
  const server = createServer().listen(path);
  await once(server, "listening");
  return { [Symbol.dispose]: () => void server.close() };
}

describe("the socket of a name", () => {
  it("is in /run/mq-bridge, the user's runtime directory or /tmp, in that order", async () => {
    await using dir = await TempDir.create();
    const base = await environmentIn(dir);
    await mkdir(dir.file("good-run"));
    await mkdir(dir.file("user"));
    const listenPath = (changes: Partial<SocketEnvironment>) => resolveListenPath(named, { ...base, ...changes });
    expect(await listenPath({ run: dir.file("good-run") })).toBe(dir.file("good-run", "mq-bridge", "jobs.sock"));
    expect(await listenPath({ runtimeDir: dir.file("user") })).toBe(dir.file("user", "mq-bridge", "jobs.sock"));
    expect(await listenPath({})).toBe(dir.file("tmp", "mq-bridge", "jobs.sock"));
    expect(await listenPath({ runtimeDir: "relative" })).toBe(dir.file("tmp", "mq-bridge", "jobs.sock"));
  });

  it("is in a new owner-only directory, or an existing one with unchanged permissions", async () => {
    await using dir = await TempDir.create();
    const socketEnvironment = await environmentIn(dir);
    await chmod(dir.file("tmp"), 0o755);
    await resolveListenPath(named, socketEnvironment);
    expect(await mode(dir.file("tmp", "mq-bridge"))).toBe("700");
    expect(await mode(dir.file("tmp"))).toBe("755");
    await chmod(dir.file("tmp", "mq-bridge"), 0o750);
    await resolveListenPath(named, socketEnvironment);
    expect(await mode(dir.file("tmp", "mq-bridge"))).toBe("750");
  });

  it("ignores another user's directory", async () => {
    await using dir = await TempDir.create();
    const socketEnvironment = await environmentIn(dir);
    await mkdir(dir.file("tmp", "mq-bridge"));
    const path = dir.file("tmp", "mq-bridge", "jobs.sock");
    using _ = await listenAt(path);
    // The owner must be neither this user nor root, so the test cannot run as root.
    const owner = (await stat(dir.file("tmp", "mq-bridge"))).uid;
    const otherUser = { ...socketEnvironment, user: owner + 1 };
    if (owner === 0) {
      expect(await resolveConnectPath(named, otherUser)).toBe(path);
      return;
    }
    const listening = await rejection(resolveListenPath(named, otherUser));
    expect(codeOf(listening)).toBe("MQB_INVALID_CONFIG");
    expect(describeError(listening)).toContain(`belongs to another user (${owner})`);
    const connecting = await rejection(resolveConnectPath(named, otherUser));
    expect(codeOf(connecting)).toBe("MQB_INVALID_CONFIG");
    expect(describeError(connecting)).toContain(`${path} is not trusted`);
  });

  it("fails with all candidates if none is usable", async () => {
    await using dir = await TempDir.create();
    const error = await rejection(
      resolveListenPath(named, await environmentIn(dir, { tmp: dir.file("tmp-is-a-file") })),
    );
    expect(codeOf(error)).toBe("MQB_INVALID_CONFIG");
    expect(describeError(error)).toContain("ipc://jobs");
    expect(describeError(error)).toContain(dir.file("run", "mq-bridge"));
    expect(describeError(error)).toContain(dir.file("tmp-is-a-file", "mq-bridge"));
  });

  it("is searched in all candidates, which the error lists", async () => {
    await using dir = await TempDir.create();
    await mkdir(dir.file("user"));
    const socketEnvironment = await environmentIn(dir, { runtimeDir: dir.file("user") });
    const error = await rejection(resolveConnectPath(named, socketEnvironment));
    expect(codeOf(error)).toBe("MQB_CONNECT_FAILED");
    for (const base of ["run", "user", "tmp"]) {
      expect(describeError(error)).toContain(dir.file(base, "mq-bridge", "jobs.sock"));
    }
    await mkdir(dir.file("tmp", "mq-bridge"));
    using _ = await listenAt(dir.file("tmp", "mq-bridge", "jobs.sock"));
    expect(await resolveConnectPath(named, socketEnvironment)).toBe(dir.file("tmp", "mq-bridge", "jobs.sock"));
  });

  it("is rejected where its path would be too long, with the path and the limit", async () => {
    await using dir = await TempDir.create();
    const name = "n".repeat(108);
    const error = await rejection(
      resolveListenPath({ url: `ipc://${name}`, kind: "name", name }, await environmentIn(dir)),
    );
    expect(codeOf(error)).toBe("MQB_INVALID_CONFIG");
    expect(describeError(error)).toMatch(new RegExp(`${name}\\.sock, which has \\d+ bytes; .* at most 10[37]`));
  });
});

describe("the socket of a path", () => {
  it("gets owner-only directories", async () => {
    await using dir = await TempDir.create();
    const path = dir.file("a", "b", "q.sock");
    expect(await resolveListenPath({ url: `ipc://${path}`, kind: "path", path })).toBe(path);
    expect(await mode(dir.file("a"))).toBe("700");
    expect(await mode(dir.file("a", "b"))).toBe("700");
  });

  it("is rejected when its directory cannot be created", async () => {
    await using dir = await TempDir.create();
    const file = await dir.write("file", "");
    const path = join(file, "q.sock");
    const error = await rejection(resolveListenPath({ url: `ipc://${path}`, kind: "path", path }));
    expect(codeOf(error)).toBe("MQB_INVALID_CONFIG");
    expect(describeError(error)).toContain(file);
  });
});
