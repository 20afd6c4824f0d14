import { batchOf, type Delivery, describeError, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { CODECS, compressedMessages, decompressedSource, NEVER } from "./support.ts";

const MIB = 1024 * 1024;
const TIMEOUT_MS = 60_000;

it.each(["gzip", "zstd"] as const)(
  "a %s bomb is rejected by the default limit, without affecting other messages",
  async (algorithm) => {
    const [bomb, good] = await compressedMessages(algorithm, [
      new Message(Buffer.alloc(17 * MIB)),
      new Message("good"),
    ]);
    expect(bomb!.payload.length).toBeLessThan(18_000);
    const { source, context, consumer } = await decompressedSource({ algorithm, on_error: "drop" });
    source.push([bomb!, good!, bomb!]);
    const { batch, commit } = await consumer.receive(10, NEVER);
    expect(Array.from(batch, (message) => message.text())).toEqual(["good"]);
    expect(context.accounting.get("rejected")).toBe(2);
    await commit();
    expect(describeError((source.commits[0]!.dispositions![0] as { error: unknown }).error)).toContain(
      "1000 times their size",
    );
  },
  TIMEOUT_MS,
);

describe.each(CODECS)("a bomb of many members in %s", (algorithm) => {
  it(
    "is rejected at 100 MiB, even if any ratio is allowed",
    async () => {
      const [part] = await compressedMessages(algorithm, [new Message(Buffer.alloc(MIB))]);
      const bomb = new Message(Buffer.concat(new Array<Uint8Array>(101).fill(part!.payload)));
      const { source, consumer } = await decompressedSource({ algorithm, max_ratio: 1_000_000 });
      source.push([bomb]);
      const error = await consumer.receive(10, NEVER).catch((thrown: unknown) => thrown);
      expect(describeError(error)).toContain(`more than ${100 * MIB} bytes`);
    },
    TIMEOUT_MS,
  );
});

it(
  "delivers a highly compressed batch in bounded portions",
  async () => {
    const [large] = await compressedMessages("zstd", [new Message(Buffer.alloc(6 * MIB))]);
    const { source, consumer } = await decompressedSource({ algorithm: "zstd" });
    source.push(batchOf(new Array<Message>(14).fill(large!)));
    const deliveries: Delivery[] = [];
    for (let left = 14; left > 0; left -= deliveries.at(-1)!.batch.length)
      deliveries.push(await consumer.receive(100, NEVER));
    expect(deliveries.map(({ batch }) => batch.byteLength / MIB)).toEqual([36, 36, 12]);
    for (const delivery of deliveries.toReversed()) {
      expect(source.commits).toHaveLength(0);
      await delivery.commit();
    }
    expect(source.commits[0]!.dispositions).toBeUndefined();
  },
  TIMEOUT_MS,
);
