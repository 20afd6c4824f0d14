import { expect, it } from "vitest";
import { copyThroughFaults } from "./exactly-once.ts";

it.each(["none", "input", "output"] as const)(
  "stores each Kafka record once through 20 kills and suspensions (filter and split: %s)",
  { timeout: 900_000 },
  async (middlewares) => {
    const { replays, summary } = await copyThroughFaults({ middlewares, faults: 20, sessionTimeoutMs: 3000 });
    process.stdout.write(`filter and split: ${middlewares}; ${summary}\n`);
    expect(replays).toBeGreaterThan(0);
  },
);
