import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { type InputCapabilities, Message } from "@mqb/core/plugin";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { FileOptions } from "../src/config.ts";
import { FsFaults } from "./fs-faults.ts";
import { Workspace } from "./support.ts";

const message = new Message('{"a":1}');

describe("fsync", () => {
  let synced: ReturnType<typeof vi.spyOn>;
  beforeEach(() => {
    synced = vi.spyOn(fs, "fsync");
    syncBuiltinESMExports();
  });
  afterEach(() => {
    synced.mockRestore();
    syncBuiltinESMExports();
  });

  it("off never syncs", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out.txt", fsync: "off" });
    await sink.send(message);
    await sink.publisher.flush?.();
    await sink.close();
    expect(synced).not.toHaveBeenCalled();
  });

  it.each([
    [{}, 2],
    [{ fsync: "batch" }, 2],
    [{ path: "new/er/out.txt" }, 4],
    [{ format: "json_array" }, 2],
  ] as const)("%o syncs the data and its directories before the batch is accepted", async (options, count) => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out.txt", ...options });
    await sink.send(message);
    expect(synced).toHaveBeenCalledTimes(count);
    await sink.send(message);
    expect(synced).toHaveBeenCalledTimes(count + 1);
  });

  /** Opens a sink whose acks are deferred, and writes its first batch, which is synced at once. */
  async function deferring(
    workspace: Workspace,
    input: Partial<InputCapabilities>,
    format: FileOptions["format"] = "raw",
  ) {
    const held: Promise<void>[] = [];
    const listeners: (() => void)[] = [];
    const deferredAcks = {
      until: (durable: Promise<void>) => void held.push(durable),
      onDemand: (complete: () => void) => {
        listeners.push(complete);
        return () => {};
      },
      demand: () => listeners.forEach((complete) => void complete()),
    };
    const base = workspace.context();
    const context = { ...base, acks: { ...base.acks, deferredAcks }, routeInput: input as InputCapabilities };
    const sink = await workspace.sink({ path: "out", format }, context);
    await sink.send(message);
    await held.pop();
    synced.mockClear();
    return { sink, held, deferredAcks, clock: context.clock };
  }

  it.each(["raw", "csv", "json_array", "parquet"] as const)(
    "%s shares one sync a second, or on demand",
    async (format) => {
      await using workspace = await Workspace.create();
      const { sink, held, deferredAcks, clock } = await deferring(workspace, { positions: "replayable" }, format);
      for (let count = 0; count < 5; count++) await sink.send(message);
      await clock.advance(999);
      expect([held.length, synced.mock.calls.length]).toEqual([5, 0]);
      await clock.advance(1);
      await Promise.all(held);
      expect(synced).toHaveBeenCalledTimes(1);

      await sink.send(message);
      deferredAcks.demand();
      await Promise.all(held);
      expect(synced).toHaveBeenCalledTimes(2);
    },
  );

  it.each([{ listener: true }, { positions: "none", advances: true }] as const)(
    "does not make the source %o wait for the interval",
    async (input) => {
      await using workspace = await Workspace.create();
      const { sink, held } = await deferring(workspace, input);
      await sink.send(message);
      await Promise.all(held);
      expect(synced).toHaveBeenCalledTimes(1);
    },
  );

  it("withholds the acks if the sync fails", async () => {
    await using workspace = await Workspace.create();
    const { sink, held, deferredAcks } = await deferring(workspace, { positions: "replayable" });
    using faults = new FsFaults();
    faults.sync("EIO");
    await sink.send(message);
    deferredAcks.demand();
    await expect(held[0]).rejects.toMatchObject({ code: "MQB_FILE_SYNC_FAILED", kind: "connection" });
  });

  it("syncs a file that was rotated away before it writes to the new one", async () => {
    await using workspace = await Workspace.create();
    const { sink, held } = await deferring(workspace, { positions: "replayable" });
    await sink.send(message);
    fs.renameSync(workspace.dir.file("out"), workspace.dir.file("out.1"));
    await sink.send(message);
    await held[0];
    expect(synced).toHaveBeenCalledTimes(1);
  });

  it("batch fails the send if the sync fails", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out.txt", fsync: "batch" });
    using faults = new FsFaults();
    faults.sync("EIO");
    await expect(sink.send(message)).rejects.toMatchObject({ code: "MQB_FILE_SYNC_FAILED", kind: "connection" });
  });

  it("periodic syncs once per interval in which something was written", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context();
    const sink = await workspace.sink({ path: "out.txt", fsync: "periodic", fsync_interval_ms: 50 }, context);
    await sink.send(message);
    await sink.publisher.flush?.();
    const opening = synced.mock.calls.length;
    await sink.send(message);
    await sink.send(message);
    await context.clock.advance(40);
    expect(synced).toHaveBeenCalledTimes(opening);
    await context.clock.advance(10);
    expect(synced).toHaveBeenCalledTimes(opening + 1);
    await sink.publisher.flush?.();
    await context.clock.advance(500);
    expect(synced).toHaveBeenCalledTimes(opening + 1);
    expect(context.clock.pending).toBe(0);
  });

  it("periodic reports a failed sync to the next sender and syncs on flush", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context();
    const sink = await workspace.sink({ path: "out.txt", fsync: "periodic" }, context);
    await sink.send(message);
    await sink.publisher.flush?.();
    await sink.send(message);
    {
      using faults = new FsFaults();
      faults.sync("EIO");
      await context.clock.advance(1000);
    }
    await expect(sink.send(message)).rejects.toMatchObject({ code: "MQB_FILE_SYNC_FAILED" });
    const before = synced.mock.calls.length;
    await sink.publisher.flush?.();
    expect(synced.mock.calls.length).toBe(before + 1);
    await sink.close();
    expect(synced.mock.calls.length).toBe(before + 1);
  });
});
