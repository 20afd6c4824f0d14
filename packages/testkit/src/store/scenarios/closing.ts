import { rejects } from "node:assert/strict";
import type { StoreScenario } from "../types.ts";

export const closing: readonly StoreScenario[] = [
  {
    name: "can be closed repeatedly and concurrently",
    async run(lab) {
      const store = await lab.open();
      await Promise.all([store.close(), store.close()]);
      await store.close();
    },
  },
  {
    name: "rejects calls after close",
    async run(lab) {
      const store = await lab.open();
      await store.close();
      await rejects(async () => store.putMany([{ key: "a", value: Buffer.from("1") }]));
      await rejects(async () => store.getMany(["a"]));
      await rejects(async () => store.deleteMany(["a"]));
    },
  },
];
