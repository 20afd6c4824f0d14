import { NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { isKernelBuffer } from "@mqb/formats";
import { expect, it, vi } from "vitest";
import { freeKernelBuffers, texts, Workspace } from "./support.ts";

// Test files share modules, and an earlier one may have left all kernel buffers borrowed.
vi.hoisted(() => vi.resetModules());

const RECORDS = 40_000;

it("repeated nacks do not exhaust the kernel buffers or stop the route", async () => {
  const free = freeKernelBuffers();
  await using workspace = await Workspace.create();
  const numbers = Array.from({ length: RECORDS }, (_, n) => n);
  await workspace.dir.write("in", numbers.map((n) => `${n} ${"x".repeat(990)}\n`).join(""));
  const context = workspace.context({ drain: {} });
  const read: number[] = [];
  let nacked = 0;
  // Each round is a new connection that ends when a batch in kernel memory is nacked.
  for (let isDone = false; !isDone; ) {
    const source = await workspace.source({ path: "in", format: "raw" }, context);
    for (let isNacked = false; !isDone && !isNacked; ) {
      const delivery = await source.receive(300);
      const { batch } = delivery;
      isDone = batch.length === 0;
      isNacked = !isDone && isKernelBuffer(batch.unsafeSlab!.bytes);
      if (isNacked) {
        nacked += 1;
        await delivery.commit(Array.from(batch, () => NACK));
      } else {
        for (const text of texts(batch)) read.push(Number.parseInt(text, 10));
        await delivery.commit();
        delivery.unsafeRecycle?.();
      }
    }
    await source.close();
  }
  expect(read).toEqual(numbers);
  expect(freeKernelBuffers()).toBeGreaterThanOrEqual(free - 5);
  expect(nacked).toBeGreaterThan(3);
});
