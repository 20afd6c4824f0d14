import { fakeContext } from "@mqb/testkit";
import { expect, it } from "vitest";
import { PrefetchAdvisor } from "../src/prefetch-advisor.ts";

const finished = (count: number, bytes: number) => new Array(count).fill({ content: Buffer.alloc(bytes) });

it.each([
  ["a fast route", 1000, 100, 2048],
  ["empty messages", 1000, 0, 2048],
  ["a route that finishes 500 messages a second", 50, 100, 500],
  ["a slow route", 1, 100, 100],
  ["messages of 32 KiB", 1000, 32 * 1024, 512],
  ["messages of 1 MiB", 1000, 1024 * 1024, 100],
])("forgets the earlier periods, and advises for %s", async (_name, count, bytes, advice) => {
  const { clock } = fakeContext();
  const advisor = new PrefetchAdvisor(100, 2048, clock);
  expect(advisor.onAck(finished(100, 1))).toBe(100);
  await clock.advance(100);
  expect(advisor.onAck(finished(100, 1))).toBe(1000);
  await clock.advance(100);
  expect(advisor.onAck(finished(count, bytes))).toBe(advice);
});
