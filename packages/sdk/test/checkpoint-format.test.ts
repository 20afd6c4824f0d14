import { FakeClock } from "@mqb/testkit";
import { expect, it } from "vitest";
import { StoredFormat, storedCheckpoint } from "../src/index.ts";
import type { CheckpointStorage } from "../src/unstable.ts";

const context = {
  route: "orders",
  clock: new FakeClock(),
  signal: new AbortController().signal,
  acks: { standby: () => () => {} },
  onLost() {},
};

/** Returns a function that opens one route's checkpoint for a source with a version. */
function sharedCheckpoint() {
  let text: string | undefined;
  const storage: CheckpointStorage = {
    read: async () => text,
    write: async (_, value) => void (text = value),
    async compareAndSet(_, expected, value) {
      if (text !== expected) return false;
      text = value;
      return true;
    },
    clear: async () => void (text = undefined),
    close: async () => {},
  };
  return (source: string, version: number) =>
    storedCheckpoint(
      { key: "mqb-route-orders", source, format: new StoredFormat(version), open: async () => storage },
      () => 0,
    );
}

it("an older release can read a position until a newer one has replaced it", async () => {
  const open = sharedCheckpoint();
  await open("file", 1).write("int:1");

  const newer = open("file", 2);
  await newer.acquire!(context);
  await newer.close!();
  expect(await open("file", 1).read()).toMatchObject({ value: "int:1" });

  await open("file", 2).write("int:2");
  await expect(open("file", 1).read()).rejects.toMatchObject({ code: "MQB_STORE_NEWER" });
});

it("the higher version of another source is reported as a change of the source", async () => {
  const open = sharedCheckpoint();
  await open("file", 2).write("int:1");

  await expect(open("table", 1).acquire!(context)).rejects.toMatchObject({ code: "MQB_CHECKPOINT_SOURCE_CHANGED" });
});
