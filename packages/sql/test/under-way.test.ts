import { ACK, NACK } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { UnderWay } from "../src/source/under-way.ts";

const never = new AbortController().signal;
const claimOf = (...texts: string[]) => ({
  ids: texts.map((_, i) => `${i}`),
  payloads: texts.map((text) => Buffer.from(text)),
  token: "",
});

it("of rows that are settled while a claim runs, it keeps the nacked ones and those with another payload", async () => {
  const underWay = new UnderWay();
  const first = await underWay.next(async () => claimOf("a", "b", "c"), never);
  const second = await underWay.next(async () => {
    await underWay.settle(first, [ACK, NACK, ACK], Promise.resolve());
    return claimOf("a", "b", "other");
  }, never);
  expect(second.ids).toEqual(["1", "2"]);
});
