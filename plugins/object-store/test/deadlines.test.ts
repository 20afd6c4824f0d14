import type { Bucket, Content } from "@mqb/dataset";
import { sleep } from "@mqb/sdk";
import { FakeClock } from "@mqb/testkit";
import { expect, it } from "vitest";
import { withDeadlines } from "../src/buckets/deadlines.ts";

const silent = () => new Promise<never>(() => {});
const { signal } = new AbortController();

it("fails the operations of a silent bucket after a minute, but not an upload that advances", async () => {
  const clock = new FakeClock();
  const stage = async (_key: string, content: Content) => {
    for await (const _ of content.parts()) await sleep(clock, 50_000);
    return "token";
  };
  const inner: Bucket = {
    list: () => ({ [Symbol.asyncIterator]: () => ({ next: silent }) }),
    stat: silent,
    read: silent,
    write: silent,
    delete: silent,
    staging: () => ({ stage, publish: silent, discard: silent, sweep: silent }),
  };
  const bucket = await withDeadlines(Promise.resolve(inner), { clock, target: "the bucket" });
  const operations = [
    bucket.list("", undefined)[Symbol.asyncIterator]().next(),
    bucket.stat("a"),
    bucket.write("a", Buffer.from("1"), undefined),
    bucket.staging("").publish("a", "token", signal),
  ];
  const results = await clock.runUntil(Promise.allSettled(operations), 60_000);
  expect(results).toMatchObject(operations.map(() => ({ reason: { code: "MQB_TIMEOUT" } })));

  async function* parts() {
    for (let part = 0; part < 10; part++) yield Buffer.from("1");
  }
  expect(await clock.runUntil(bucket.staging("").stage("a", { size: 10, parts }, signal))).toBe("token");
  expect(clock.pending).toBe(0);
});
