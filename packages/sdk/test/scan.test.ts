import { fakeContext, texts } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { ACK, batchOf, Message } from "../src/index.ts";
import { openScan, type ScanReader } from "../src/tables/source/scan.ts";
import { never } from "./support.ts";

it("repeats only the unfinished rows of a delivery after a reconnect", async () => {
  const rows = ["a", "b", "c"].map((text) => new Message(text));
  const reader: ScanReader = {
    target: "t",
    describe: vi.fn(),
    run: (onPage) => onPage({ length: rows.length, slice: (start, end) => batchOf(rows.slice(start, end)) }),
    close: vi.fn(),
  };
  const context = fakeContext({ closing: () => ({ reason: "reconnect" }) });

  const first = (await openScan(context, async () => reader))!;
  await (await first.receive(3, never)).commitPart!([ACK, undefined, ACK]);
  await first.close();

  const second = (await openScan(context, async () => reader))!;
  expect(texts((await second.receive(3, never)).batch)).toEqual(["b"]);
});
