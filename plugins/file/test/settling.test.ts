import { ACK, NACK } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { lines, texts, Workspace } from "./support.ts";

const raw = { path: "in.txt", format: "raw" } as const;

describe("records that are nacked", () => {
  it("are redelivered from the first nacked one, before newer records", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", lines(0, 6));
    const source = await workspace.source(raw);
    const first = await source.receive(4);
    await first.commit([ACK, NACK, ACK, NACK]);
    expect(await source.take(2)).toEqual(["line 1", "line 2"]);
    expect(await source.take(10)).toEqual(["line 3"]);
    expect(await source.take(10)).toEqual(["line 4", "line 5"]);
    expect(await source.take()).toEqual([]);
  });

  it("can be nacked again and again", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", "a\n");
    const source = await workspace.source(raw);
    for (let n = 0; n < 5; n++) await (await source.receive()).commit([NACK]);
    expect(await source.drain()).toEqual(["a"]);
  });

  it("are redelivered with the same ids and positions", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", lines(0, 3));
    const source = await workspace.source({ ...raw, source_metadata: true });
    const first = await source.receive();
    const before = [...first.batch]
      .slice(1)
      .map((message) => [message.id, message.metadata.get("mqb.src.file_record")]);
    await first.commit([ACK, NACK, NACK]);
    const again = await source.receive();
    expect([...again.batch].map((message) => [message.id, message.metadata.get("mqb.src.file_record")])).toEqual(
      before,
    );
  });
});

describe("a reconnect", () => {
  it("resumes after the contiguous acked prefix", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", lines(0, 10));
    const context = workspace.context({ drain: {} });
    const before = await workspace.source(raw, context);
    const [first, second, third] = [await before.receive(2), await before.receive(2), await before.receive(2)];
    await first.commit();
    await second.commit([ACK, NACK]);
    await third.commit();
    await before.close();
    const after = await workspace.source(raw, context);
    expect(texts((await after.receive(2)).batch)).toEqual(["line 3", "line 4"]);
  });

  it("begins at the start again in another run", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", "a\n");
    expect(await (await workspace.source(raw)).drain()).toEqual(["a"]);
    expect(await (await workspace.source(raw)).drain()).toEqual(["a"]);
  });

  it.each([
    ["csv", "id,name\n1,a\n2,b\n3,c\n", ['{"id":"2","name":"b"}', '{"id":"3","name":"c"}']],
    ["raw", "1\n2\n3\n", ["2", "3"]],
  ] as const)("preserves record numbers and column names in %s", async (format, text, rest) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", text);
    const context = workspace.context({ drain: {} });
    const config = { path: "in.txt", format, source_metadata: true } as const;
    const before = await workspace.source(config, context);
    await (await before.receive(1)).commit();
    await before.close();
    const after = await (await workspace.source(config, context)).receive();
    expect(texts(after.batch)).toEqual(rest);
    expect(after.batch.metadata(0).get("mqb.src.file_record")).toBe("1");
  });
});
