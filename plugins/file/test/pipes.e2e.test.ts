import { execFileSync } from "node:child_process";
import { createReadStream, readdirSync } from "node:fs";
import { open } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { Message, NACK } from "@mqb/core/plugin";
import { disposeSession, eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Workspace } from "./support.ts";

const raw = { path: "pipe", format: "raw" } as const;

async function withPipe(): Promise<Workspace> {
  const workspace = await Workspace.create();
  execFileSync("mkfifo", [workspace.dir.file("pipe")]);
  return workspace;
}

describe.skipIf(process.platform === "win32")("a FIFO as a source", () => {
  it("delivers records as they arrive, and ends when its writers close it", async () => {
    await using workspace = await withPipe();
    const source = await workspace.source(raw, workspace.context());
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\nb");
    expect(await source.take()).toEqual(["a"]);
    await writer.write("b\nlast");
    await writer.close();
    expect([...(await source.take()), ...(await source.take())]).toEqual(["bb", "last"]);
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_FINISHED", kind: "end" });
  });

  it("ends a drain with an empty batch", async () => {
    await using workspace = await withPipe();
    const source = await workspace.source(raw);
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\n");
    await writer.close();
    expect(await source.drain()).toEqual(["a"]);
  });

  it("demands the deferred acks at its end", async () => {
    await using workspace = await withPipe();
    let demands = 0;
    const deferredAcks = { until() {}, onDemand: () => () => {}, demand: () => void demands++ };
    const source = await workspace.source(raw, workspace.context({ acks: { deferredAcks } }));
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\n");
    await writer.close();
    const delivery = await source.receive();
    const end = expect(source.receive()).rejects.toMatchObject({ code: "MQB_FINISHED" });
    await expect.poll(() => demands).toBe(1);
    await delivery.commit();
    await end;
  });

  it("does not end until all records are settled", async () => {
    await using workspace = await withPipe();
    const source = await workspace.source(raw, workspace.context());
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\n");
    await writer.close();
    const delivery = await source.receive();
    const waiting = source.receive();
    await delivery.commit([NACK]);
    const again = await waiting;
    expect(again.batch.at(0).text()).toBe("a");
    await again.commit();
    await expect(source.receive()).rejects.toMatchObject({ kind: "end" });
  });

  it("redelivers nacked records while waiting", async () => {
    await using workspace = await withPipe();
    const source = await workspace.source(raw, workspace.context());
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\n");
    const delivery = await source.receive();
    const waiting = source.receive();
    await delivery.commit([NACK]);
    expect((await waiting).batch.at(0).text()).toBe("a");
    await writer.close();
  });

  it("redelivers unacked records after a reconnect, then continues", async () => {
    await using workspace = await withPipe();
    const context = workspace.context();
    const before = await workspace.source(raw, context);
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\nb\nc\npart");
    await (await before.receive(1)).commit();
    await before.receive(1);
    await before.close();
    const after = await workspace.source(raw, context);
    expect(await after.take(1)).toEqual(["b"]);
    expect(await after.take(1)).toEqual(["c"]);
    await writer.write("ly\n");
    expect(await after.take()).toEqual(["partly"]);
    await writer.close();
  });

  it("stays open across a reconnect and closes when the route ends", async () => {
    await using workspace = await withPipe();
    const context = workspace.context();
    const before = await workspace.source(raw, context);
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write("a\n");
    await (await before.receive(1)).commit();
    await before.close();
    await writer.write("written meanwhile\n");
    const after = await workspace.source(raw, context);
    expect(await after.take()).toEqual(["written meanwhile"]);
    await after.close();
    await disposeSession(context.session);
    const broken = (): Promise<boolean> =>
      writer.write("too late\n").then(
        () => false,
        (error: { code?: string }) => error.code === "EPIPE",
      );
    await eventually(broken, "the writer to get EPIPE");
    await writer.close();
  });

  it("is rejected where a position in a file is needed", async () => {
    await using workspace = await withPipe();
    const group = { ...raw, mode: "group_subscribe", group_id: "g" } as const;
    await expect(workspace.source(group)).rejects.toMatchObject({
      code: "MQB_FILE_WRONG_TYPE",
      kind: "config",
    });
    await expect(workspace.source({ ...raw, mode: "consume", delete: true })).rejects.toMatchObject({ kind: "config" });
    await expect(workspace.sink({ ...raw, fsync: "batch" })).rejects.toMatchObject({ kind: "config" });
  });

  it("with compressed data that is not declared is rejected", async () => {
    await using workspace = await withPipe();
    const source = await workspace.source(raw);
    const writer = await open(workspace.dir.file("pipe"), "w");
    await writer.write(Buffer.from("1f8b080000000000", "hex"));
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_FORMATS_COMPRESSED" });
    await writer.close();
  });
});

describe.skipIf(process.platform === "win32")("a FIFO as a sink", () => {
  it("waits for a reader, then accepts batches of any size", async () => {
    await using workspace = await withPipe();
    const context = workspace.context({ side: "output" });
    const opening = workspace.sink(raw, context);
    await context.clock.waiting();
    const reading = text(createReadStream(workspace.dir.file("pipe")));
    const sink = await context.clock.runUntil(opening);
    await sink.send(new Message("x".repeat(300_000)));
    await sink.send(new Message("end"));
    await sink.close();
    expect(await reading).toBe(`${"x".repeat(300_000)}\nend\n`);
  });

  it("stops waiting when startup is aborted", async () => {
    await using workspace = await withPipe();
    const context = workspace.context({ side: "output" });
    const opening = workspace.sink(raw, context);
    await context.clock.waiting();
    context.abort();
    await expect(opening).rejects.toMatchObject({ code: "MQB_UNAVAILABLE", kind: "connection" });
  });

  it("ends the route cleanly when its reader has gone", async () => {
    await using workspace = await withPipe();
    const reader = createReadStream(workspace.dir.file("pipe"));
    const context = workspace.context({ side: "output" });
    const sink = await context.clock.runUntil(workspace.sink(raw, context));
    await sink.send(new Message("a"));
    const closed = new Promise<void>((resolve) => reader.once("close", () => resolve()));
    reader.destroy();
    await closed;
    await expect(sink.send(new Message("b"))).rejects.toMatchObject({ code: "MQB_FILE_PIPE_CLOSED", kind: "end" });
  });
});

it.skipIf(process.platform !== "linux")("a device that is full is an environment fault", async () => {
  await using workspace = await Workspace.create();
  const sink = await workspace.sink({ path: "/dev/full", format: "raw" });
  await expect(sink.send(new Message("x"))).rejects.toMatchObject({
    code: "MQB_FILE_WRITE_FAILED",
    kind: "connection",
  });
});

describe.skipIf(process.platform !== "linux")("a character device as a source", () => {
  it("is read", async () => {
    await using workspace = await Workspace.create();
    const zeros = await workspace.source({
      path: "/dev/zero",
      format: "raw",
      delimiter: "0x00",
      max_message_bytes: 100,
    });
    await zeros.close();
    const random = await workspace.source({ path: "/dev/urandom", format: "raw", delimiter: "0x0a" });
    expect(await random.take(3)).toHaveLength(3);
    expect(await (await workspace.source({ path: "/dev/null", format: "raw" })).drain()).toEqual([]);
  });

  it("leaves nothing open", async () => {
    await using workspace = await Workspace.create();
    const count = () => readdirSync("/proc/self/fd").length;
    const open = async (): Promise<void> => {
      const source = await workspace.source({ path: "/dev/null", format: "raw" });
      await source.drain();
      await source.close();
    };
    await open();
    const before = count();
    for (let n = 0; n < 20; n++) await open();
    await eventually(() => count() <= before + 2, "descriptors are closed");
  });
});
