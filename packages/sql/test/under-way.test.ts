import { ACK, NACK } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import { expect, it } from "vitest";
import { Pauses } from "../src/source/pause.ts";
import { UnderWay } from "../src/source/under-way.ts";

const never = new AbortController().signal;
const claimOf = (...texts: string[]) => ({
  ids: texts.map((_, i) => `${i}`),
  payloads: texts.map((text) => Buffer.from(text)),
  token: "",
});

it("of rows that are settled while a claim runs, it keeps the nacked ones and those with another payload", async () => {
  const underWay = new UnderWay(new Pauses(new FakeClock(), 100, undefined), false);
  const first = await underWay.next(async () => claimOf("a", "b", "c"), never);
  const second = await underWay.next(async () => {
    await underWay.settle(first, [ACK, NACK, ACK], Promise.resolve());
    return claimOf("a", "b", "other");
  }, never);
  expect(second.ids).toEqual(["1", "2"]);
});
