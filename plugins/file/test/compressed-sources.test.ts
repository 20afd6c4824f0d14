import { rename } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { openCompressor } from "@mqb/codecs";
import { NACK } from "@mqb/core/plugin";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { lines, texts, Workspace } from "./support.ts";

const codecs = ["gzip", "lz4", "zstd"] as const;

async function member(codec: (typeof codecs)[number], text: string): Promise<Buffer> {
  return Buffer.concat((await (await openCompressor(codec)).compress(Buffer.from(text))) as Buffer[]);
}

describe.each(codecs)("a file in %s", (compression) => {
  const config = { path: "in", format: "raw", compression } as const;

  it("is read through all its members, also where one ends within a record", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write(
      "in",
      Buffer.concat([await member(compression, "a\nb"), await member(compression, "c\nd\n")]),
    );
    expect(await (await workspace.source(config)).drain()).toEqual(["a", "bc", "d"]);
  });

  it("fails with the offset after the complete records if it is truncated", async () => {
    await using workspace = await Workspace.create();
    const second = await member(compression, lines(0, 1000));
    const truncated = Buffer.concat([await member(compression, "a\nb\n"), second.subarray(0, second.length - 12)]);
    await workspace.dir.write("in", truncated);
    const source = await workspace.source(config);
    expect((await source.take(2)).join()).toBe("a,b");
    let failure: unknown;
    try {
      await source.drain(5000);
    } catch (error) {
      failure = error;
    }
    expect(failure).toMatchObject({ code: "MQB_CODECS_TRUNCATED", kind: "permanent" });
  });

  it("that grows while it is drained is read to its end", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", await member(compression, "a\n"));
    const source = await workspace.source(config);
    const delivery = await source.receive(1);
    await workspace.append("in", await member(compression, "b\n"));
    await delivery.commit();
    expect([...texts(delivery.batch), ...(await source.drain())]).toEqual(["a", "b"]);
  });

  it("delivers its members before trailing garbage", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write(
      "in",
      Buffer.concat([await member(compression, lines(0, 1000)), Buffer.from("garbage here")]),
    );
    const source = await workspace.source(config);
    expect(await source.take(2000)).toHaveLength(1000);
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_CODECS_CORRUPT" });
  });

  it("logs a warning and reads the new file if it is replaced mid-member", async () => {
    await using workspace = await Workspace.create();
    const second = await member(compression, lines(0, 100));
    const path = await workspace.dir.write(
      "in",
      Buffer.concat([await member(compression, "a\n"), second.subarray(0, -9)]),
    );
    const context = workspace.context();
    const source = await workspace.source(config, context);
    await source.take(1);
    await rename(path, `${path}.1`);
    await workspace.dir.write("in", await member(compression, "new\n"));
    let last: string | undefined;
    while (last !== "new") last = (await source.take()).at(-1);

    const waiting = source.receive();
    await eventually(() => context.log.at("warn").length > 0, "the warning");
    expect(context.log.at("warn")).toEqual([expect.stringMatching(/^in\b.*skipping it$/)]);
    await source.close();
    await waiting;
  });

  it("of another codec is rejected permanently", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", "plain text that is long enough\n");
    const source = await workspace.source(config);
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_CODECS_WRONG_CODEC", kind: "permanent" });
  });

  it("grows by members while it is followed", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", await member(compression, "a\n"));
    const source = await workspace.source(config, workspace.context());
    expect(await source.take()).toEqual(["a"]);
    const next = await member(compression, "b\n");
    await workspace.append("in", next.subarray(0, 5));
    await workspace.append("in", next.subarray(5));
    expect(await source.take()).toEqual(["b"]);
  });

  it("resumes after the acked records on reconnect", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", await member(compression, lines(0, 6)));
    const context = workspace.context({ drain: {} });
    const before = await workspace.source(config, context);
    await (await before.receive(2)).commit();
    await (await before.receive(2)).commit([NACK, NACK]);
    await before.close();
    expect(await (await workspace.source(config, context)).drain()).toEqual(["line 2", "line 3", "line 4", "line 5"]);
  });

  it("is written as members that the source reads", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("plain", lines(0, 50_000));
    const source = await workspace.source({ path: "plain", format: "raw" });
    const sink = await workspace.sink(config);
    for (;;) {
      const { batch } = await source.receive(20_000);
      if (batch.length === 0) break;
      await sink.publisher.send(batch, new AbortController().signal);
    }
    const reader = await workspace.source(config);
    expect((await reader.drain(10_000)).join("\n")).toBe(lines(0, 50_000).trimEnd());
  });
});

it("retains the header of a gzip CSV across a reconnect", async () => {
  await using workspace = await Workspace.create();
  await workspace.dir.write("in.csv.gz", gzipSync("id,name\n1,a\n2,b\n"));
  const context = workspace.context({ drain: {} });
  const config = { path: "in.csv.gz", format: "csv", compression: "gzip" } as const;
  const before = await workspace.source(config, context);
  await (await before.receive(1)).commit();
  await before.close();
  const after = await workspace.source(config, context);
  expect(texts((await after.receive()).batch)).toEqual(['{"id":"2","name":"b"}']);
});
