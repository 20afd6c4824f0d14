import { mkdir } from "node:fs/promises";
import type { Side } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import type { IpcAddress } from "../../../src/memory/address.ts";
import { probeIpc } from "../../../src/memory/ipc/probe.ts";
import { SocketFixture } from "./setup.ts";

const at = (path: string): IpcAddress => ({ url: `ipc://${path}`, kind: "path", path });
const probe = async (path: string, side: Side) => (await probeIpc(at(path), { side }))[0]!;

it("an output requires a listener", async () => {
  await using socket = await SocketFixture.create();
  expect(await probe(socket.path, "output")).toMatchObject({ check: "reachable", ok: false });
  await socket.consumer();
  const identity = `memory ${socket.path}`;
  expect(await probe(socket.path, "output")).toMatchObject({ check: "reachable", ok: true, identity });
});

it("an input requires an unused socket path", async () => {
  await using socket = await SocketFixture.create();
  const identity = `memory ${socket.path}`;
  expect(await probe(socket.path, "input")).toMatchObject({ check: "writable", ok: true, identity });
  await socket.consumer();
  expect(await probe(socket.path, "input")).toMatchObject({
    check: "free",
    ok: false,
    detail: expect.stringContaining(socket.path),
    hint: expect.stringContaining("already running"),
  });
});

it("an input requires a writable or creatable directory", async () => {
  await using dir = await TempDir.create();
  const file = await dir.write("file", "");
  expect(await probe(dir.file("a", "b", "q.sock"), "input")).toMatchObject({ check: "writable", ok: true });
  expect(await probe(`${file}/q.sock`, "input")).toMatchObject({ ok: false, detail: expect.stringContaining(file) });
  expect(await probe(file, "input")).toMatchObject({ check: "free", ok: false });
});

it("a name is probed at the path where it would be created", async () => {
  await using dir = await TempDir.create();
  await mkdir(dir.file("tmp"));
  const environment = { run: dir.file("run"), runtimeDir: undefined, tmp: dir.file("tmp"), user: process.getuid!() };
  const named: IpcAddress = { url: "ipc://jobs", kind: "name", name: "jobs" };
  expect(await probeIpc(named, { side: "output" }, environment)).toMatchObject([
    { ok: false, detail: expect.stringContaining("ipc://jobs") },
  ]);
  expect(await probeIpc(named, { side: "input" }, environment)).toMatchObject([{ check: "free", ok: true }]);
});
