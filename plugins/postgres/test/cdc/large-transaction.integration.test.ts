import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import { SPARE } from "../server.ts";
import { openCapture } from "./capture.ts";
import { createSlotDatabase } from "./slots.ts";

/** `MQB_CDC_ROWS=5000000` takes some minutes and gigabytes of disk. */
const ROWS = Number(process.env["MQB_CDC_ROWS"] ?? 100_000);
const WIDTH = 500;
const MIB = 1024 * 1024;

/** The bytes in reachable buffers. Another thread updates this count shortly after a collection. */
async function retainedBytes(): Promise<number> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  let min = Number.POSITIVE_INFINITY;
  for (let round = 0; round < 5; round++) {
    collect();
    await new Promise((resolve) => setImmediate(resolve));
    min = Math.min(min, process.memoryUsage().arrayBuffers);
  }
  return min;
}

lockServer("postgres-spare");

it("reads a transaction of any size in bounded memory", async () => {
  const db = await createSlotDatabase(SPARE);
  try {
    await db.sql("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t");
    const capture = await openCapture({ url: db.url, publication: "p", slot_name: db.slot });
    const before = await retainedBytes();
    await db.sql(`INSERT INTO t SELECT n, repeat('x', ${WIDTH}) FROM generate_series(1, ${ROWS}) n`);
    let max = 0;
    let count = 0;
    for (const share of [0.1, 0.5, 0.9, 1]) {
      while (count < ROWS * share) {
        const delivery = await capture.receive(1000, 120_000);
        count += delivery.batch.length;
        await delivery.commit();
      }
      max = Math.max(max, (await retainedBytes()) - before);
    }
    expect(count).toBe(ROWS);
    expect(Number(capture.details()["spooled_bytes"])).toBeGreaterThan((ROWS * WIDTH) / 2);
    expect(max).toBeLessThan(16 * MIB);
    await capture.close();
  } finally {
    await db.drop();
  }
}, 600_000);
