import { fakeContext } from "@mqb/testkit";
import { expect, it } from "vitest";
import { FileDecoder } from "../src/index.ts";
import { MemoryStore } from "./memory-bucket.ts";

// The position in an object is a number of records, in which the first line does not count and empty rows do.
it.each([
  [0, ["1", "2", "3"]],
  [1, ["1", "2", "3"]],
  [2, ["1", "2", "3"]],
  [3, ["2", "3"]],
  [4, ["2", "3"]],
  [6, ["3"]],
  [7, []],
])("a CSV object with a title and empty rows continues after %i records", async (done, ids) => {
  const bytes = Buffer.from("Stock,\n,\nid,name\n1,a\n,\n,\n2,b\n3,c\n");
  const store = new MemoryStore();
  store.objects.set("a.csv", { bytes, version: "1" });
  const options = {
    format: "normal",
    infer_format: true,
    compression: "none",
    on_oversize: "fail",
    max_message_bytes: 1000,
  } as const;
  const file = { name: "a.csv", key: "a.csv", folder: "", size: bytes.length, version: "1", modifiedMs: 0 };

  const read: string[] = [];
  const decoder = new FileDecoder(store.view(), options, fakeContext());
  for await (const { batch } of decoder.decode(file, done, () => 10, new AbortController().signal))
    read.push(...Array.from(batch, (message) => JSON.parse(message.text()).id));
  expect(read).toEqual(ids);
});
