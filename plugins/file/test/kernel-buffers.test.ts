import type {} from "@mqb/core/unstable";
import { decoderOptions, openDecoder } from "@mqb/dataset";
import { isKernelBuffer } from "@mqb/formats";
import { fakeContext } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { fileConfig, recordSettings } from "../src/config.ts";
import { ChunkDecoder } from "../src/source/chunk-decoder.ts";
import type { ByteInput, Chunk } from "../src/source/input.ts";
import { FsFaults } from "./fs-faults.ts";
import { freeKernelBuffers, lines, type Source, Workspace } from "./support.ts";

// Test files share modules, and an earlier one may have left all kernel buffers borrowed.
vi.hoisted(() => vi.resetModules());

/** About 9 MB. */
const CONTENT = lines(0, 200_000).repeat(4);

/** Receives and recycles batches until one is in kernel memory, then `after` more. */
async function readIntoKernel(source: Source, max = 4000, after = 0): Promise<void> {
  for (let inKernel = false, remaining = after; !inKernel || remaining-- > 0; ) {
    const delivery = await source.receive(max);
    expect(delivery.batch.length).toBeGreaterThan(0);
    inKernel ||= isKernelBuffer(delivery.batch.unsafeSlab!.bytes);
    await delivery.commit();
    delivery.unsafeRecycle!();
  }
}

/** Receives and recycles all batches. */
async function readToEnd(source: Source): Promise<void> {
  for (;;) {
    const delivery = await source.receive(4000);
    if (delivery.batch.length === 0) return;
    await delivery.commit();
    delivery.unsafeRecycle!();
  }
}

const nextTick = () => new Promise((resolve) => setImmediate(resolve));

it("recycles the current and the prefetched chunk once, when no batch references them", async () => {
  const [first, second] = [Buffer.from("a\n"), Buffer.from("b\n")];
  const chunks = [first, second].map((bytes): Chunk => ({ bytes, start: 0, end: 2 }));
  const recycled: Buffer[] = [];
  const input: ByteInput = { next: async () => chunks.shift() ?? "end", recycle: (bytes) => void recycled.push(bytes) };
  const context = fakeContext();
  const config = fileConfig.parse({ path: "in", format: "raw" });
  const options = decoderOptions(config, recordSettings(config, context), context);
  const decoder = new ChunkDecoder(input, openDecoder({ ...options, offset: 0 }));

  await decoder.fill();
  const decoded = decoder.take(10, undefined)!;
  await decoder.close();
  expect(recycled).toEqual([second]);

  decoded.release!();
  decoded.release!();
  expect(recycled).toEqual([second, first]);
});

it("recycles prefetched chunks when closed mid-file", async () => {
  const free = freeKernelBuffers();
  await using workspace = await Workspace.create();
  await workspace.dir.write("in", CONTENT);
  for (let after = 0; after < 6; after++) {
    const source = await workspace.source({ path: "in", format: "raw" });
    await readIntoKernel(source, 9000, after);
    await nextTick();
    await source.close();
    expect(freeKernelBuffers()).toBe(free);
  }
});

it("leaks no buffer when the file grows by more than one chunk", async () => {
  const free = freeKernelBuffers();
  const [small, large] = [lines(0, 62_000), lines(0, 80_000)];
  for (let round = 0; round < 3; round++) {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in", small);
    const source = await workspace.source({ path: "in", format: "raw", mode: "subscribe" }, workspace.context());
    for (const content of [small, large, large]) {
      await workspace.append("in", content);
      for (let remaining = content.split("\n").length - 1; remaining > 0; ) {
        const delivery = await source.receive(remaining);
        remaining -= delivery.batch.length;
        await delivery.commit();
        delivery.unsafeRecycle!();
      }
    }
    await source.close();
    expect(freeKernelBuffers()).toBe(free);
  }
});

it("leaks no buffer when reads fail", async () => {
  const free = freeKernelBuffers();
  await using workspace = await Workspace.create();
  await workspace.dir.write("in", CONTENT);
  const source = await workspace.source({ path: "in", format: "raw" });
  await readIntoKernel(source);
  {
    using _ = new FsFaults().read("EIO");
    await expect(readToEnd(source)).rejects.toMatchObject({ code: "MQB_FILE_NOT_READABLE" });
  }
  await source.close();
  expect(freeKernelBuffers()).toBe(free);
});

it("recycles a split batch when all parts are released", async () => {
  const free = freeKernelBuffers();
  await using workspace = await Workspace.create();
  await workspace.dir.write("in", CONTENT);
  const source = await workspace.source({ path: "in", format: "raw" });
  // A constant size triggers decoding ahead; that batch is then requested in parts.
  await readIntoKernel(source, 4000, 2);
  await nextTick();
  for (let pieces = 0; pieces < 2; pieces++) {
    const delivery = await source.receive(700);
    expect(isKernelBuffer(delivery.batch.unsafeSlab!.bytes)).toBe(true);
    await delivery.commit();
    delivery.unsafeRecycle!();
  }
  await readToEnd(source);
  await source.close();
  expect(freeKernelBuffers()).toBe(free);
});
