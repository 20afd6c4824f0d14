import { once } from "node:events";
import { link, lstat, mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { codeOf, describeError } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { claim, isListening } from "../../../src/memory/ipc/claim.ts";

async function closed(server: Server): Promise<void> {
  const end = once(server, "close");
  server.close();
  await end;
}

async function codeOfClaim(path: string): Promise<{ code: string | undefined; text: string }> {
  const server = createServer();
  try {
    await claim(server, path);
    return { code: undefined, text: "" };
  } catch (error) {
    return { code: codeOf(error), text: describeError(error) };
  } finally {
    server.close();
  }
}

/** A socket file whose listener is gone without removing it, as after a crash. */
async function stale(path: string): Promise<void> {
  const server = createServer().listen(`${path}.first`);
  await once(server, "listening");
  await link(`${path}.first`, path);
  await closed(server);
}

describe("a socket is claimed", () => {
  it("with owner-only permissions and no leftover files", async () => {
    await using dir = await TempDir.create();
    const server = createServer();
    const { release } = await claim(server, dir.file("q.sock"));
    expect(((await stat(dir.file("q.sock"))).mode & 0o777).toString(8)).toBe("600");
    expect(await readdir(dir.path)).toEqual(["q.sock"]);
    expect(await isListening(dir.file("q.sock"))).toBe(true);
    await release();
    await closed(server);
    expect(await readdir(dir.path)).toEqual([]);
  });

  it("from a file that a crash has left", async () => {
    await using dir = await TempDir.create();
    await stale(dir.file("q.sock"));
    expect((await lstat(dir.file("q.sock"))).isSocket()).toBe(true);
    expect(await isListening(dir.file("q.sock"))).toBe(false);
    const server = createServer();
    const { release } = await claim(server, dir.file("q.sock"));
    expect(await isListening(dir.file("q.sock"))).toBe(true);
    await release();
    await closed(server);
  });

  it("by exactly one of several processes that race for a stale file", async () => {
    await using dir = await TempDir.create();
    const path = dir.file("q.sock");
    for (let round = 0; round < 5; round++) {
      await stale(path);
      const servers = Array.from({ length: 8 }, () => createServer());
      const results = await Promise.allSettled(servers.map((server) => claim(server, path)));
      const won = results.flatMap((result, i) =>
        result.status === "fulfilled" ? [{ ...result.value, server: servers[i]! }] : [],
      );
      expect(won).toHaveLength(1);
      for (const result of results) {
        if (result.status === "rejected") expect(codeOf(result.reason)).toBe("MQB_STANDARD_IPC_IN_USE");
      }
      const [{ server, release }] = won as [(typeof won)[0]];
      const connected = once(server, "connection");
      const client = connect(path);
      await connected;
      client.destroy();
      await release();
      for (const one of servers) one.close();
      expect(await readdir(dir.path)).toEqual([]);
    }
  });

  it("at a path of the maximum length", async () => {
    await using dir = await TempDir.create();
    const limit = process.platform === "linux" ? 107 : 103;
    for (const nameLength of [1, 12]) {
      const folder = dir.file("d".repeat(limit - Buffer.byteLength(dir.path) - 2 - nameLength));
      await mkdir(folder);
      const path = `${folder}/${"q".repeat(nameLength)}`;
      expect(Buffer.byteLength(path)).toBe(limit);
      const server = createServer();
      const { release } = await claim(server, path);
      expect(await isListening(path)).toBe(true);
      await release();
      await closed(server);
    }
  });
});

describe("a socket is not claimed", () => {
  it("while another process listens on it", async () => {
    await using dir = await TempDir.create();
    const path = dir.file("q.sock");
    const server = createServer();
    const { release } = await claim(server, path);
    const failure = await codeOfClaim(path);
    expect(failure).toEqual({ code: "MQB_STANDARD_IPC_IN_USE", text: expect.stringContaining(path) });
    expect(await isListening(path)).toBe(true);
    await release();
    await closed(server);
  });

  it("from a regular file, which is not modified", async () => {
    await using dir = await TempDir.create();
    const path = await dir.write("q.sock", "precious");
    expect(await codeOfClaim(path)).toEqual({
      code: "MQB_INVALID_CONFIG",
      text: expect.stringContaining(path),
    });
    expect(await dir.read("q.sock")).toBe("precious");
    expect(await readdir(dir.path)).toEqual(["q.sock"]);
  });
});

it("release removes only its own socket file", async () => {
  await using dir = await TempDir.create();
  const path = dir.file("q.sock");
  const server = createServer();
  const { release } = await claim(server, path);
  await rename(path, dir.file("moved.sock"));
  await writeFile(path, "unrelated");
  await release();
  expect(await dir.read("q.sock")).toBe("unrelated");
  await rm(dir.file("moved.sock"));
  await closed(server);
});
