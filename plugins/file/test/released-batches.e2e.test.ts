import { NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { isKernelBuffer } from "@mqb/formats";
import { describe, expect, it } from "vitest";
import { freeKernelBuffers, lines, type Source, texts, Workspace } from "./support.ts";

const RECORDS = 200_000;
const csv = `name\n${lines(0, RECORDS)}`;

/** Reads to the end. Each batch is settled, and optionally released, two batches later. */
async function readAll(source: Source, isReleased: (batch: number) => boolean) {
  const held: Awaited<ReturnType<Source["receive"]>>[] = [];
  const buffers = new Set<ArrayBufferLike>();
  const records: string[] = [];
  let batches = 0;
  let inKernel = 0;
  for (let done = false; !done; ) {
    const delivery = await source.receive(4000);
    done = delivery.batch.length === 0;
    if (!done) held.push(delivery);
    while (held.length > (done ? 0 : 2)) {
      const oldest = held.shift()!;
      const { bytes } = oldest.batch.unsafeSlab!;
      buffers.add(bytes.buffer);
      if (isKernelBuffer(bytes)) inKernel += 1;
      records.push(...texts(oldest.batch));
      await oldest.commit();
      if (isReleased(batches++)) oldest.unsafeRecycle!();
    }
  }
  return { records, buffers: buffers.size, batches, inKernel };
}

/** Returns the first record that differs from the file, ignoring undefined entries. */
function firstWrong(records: readonly (string | undefined)[]): string | undefined {
  if (records.length !== RECORDS) return `${records.length} records`;
  const at = records.findIndex((record, n) => record !== undefined && record !== `line ${n}`);
  return records[at];
}

describe.each([
  ["raw", lines(0, RECORDS), (text: string) => text],
  ["csv", csv, (text: string) => (JSON.parse(text) as { name: string }).name],
] as const)("batches of a file (%s)", (format, content, nameOf) => {
  it("have the correct contents when a few buffers are recycled", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", content);
    const read = await readAll(await workspace.source({ path: "in", format }), () => true);
    expect(firstWrong(read.records.map(nameOf))).toBe(undefined);
    expect(read.buffers).toBeLessThan(12);
  });

  it("stay valid until they are released", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", content);
    const source = await workspace.source({ path: "in", format });
    const all: Awaited<ReturnType<Source["receive"]>>[] = [];
    for (;;) {
      const delivery = await source.receive(4000);
      if (delivery.batch.length === 0) break;
      await delivery.commit();
      // Every third batch is released and no longer checked.
      if (all.length % 3 === 2) delivery.unsafeRecycle!();
      all.push(delivery);
    }
    const records = all.flatMap(({ batch }, at): (string | undefined)[] =>
      at % 3 === 2 ? Array.from(batch, () => undefined) : texts(batch).map(nameOf),
    );
    expect(firstWrong(records)).toBe(undefined);
  });

  it("are not recycled after a nack, because they may still be referenced", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", content);
    const source = await workspace.source({ path: "in", format });
    const first = await source.receive(4000);
    const before = texts(first.batch);
    await first.commit(before.map(() => NACK));
    const again = await source.receive(4000);
    await again.commit();
    again.unsafeRecycle!();
    await readAll(source, () => true);
    const { bytes, starts, ends } = first.batch.unsafeSlab!;
    const now = Array.from(starts, (start, n) => bytes.toString("utf8", start, ends[n]));
    expect(now.join() === before.join()).toBe(true);
  });
});

it("reads a large file into kernel buffers and returns all of them on close", async () => {
  const free = freeKernelBuffers();
  const workspace = await Workspace.create();
  await workspace.dir.write("in", lines(0, RECORDS).repeat(4));
  const { inKernel } = await readAll(await workspace.source({ path: "in", format: "raw" }), () => true);
  await workspace[Symbol.asyncDispose]();
  expect(inKernel).toBeGreaterThan(0);
  expect(freeKernelBuffers()).toBe(free);
});
