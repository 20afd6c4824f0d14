import { tmpdir } from "node:os";
import { fakeContext } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { PigeonholeClient } from "../src/client.ts";
import { pigeonholeSchema } from "../src/config.ts";
import plugin from "../src/index.ts";

// If the fixture has a `server`, the conformance suite tests a silent connection instead.
it("fails a read if the directory stops responding", async () => {
  let respond = (): void => {};
  const response = new Promise<never>((_, reject) => (respond = () => reject(new Error("the mount is gone"))));
  for (const method of ["list", "ping"] as const) {
    const hanging = vi.spyOn(PigeonholeClient.prototype, method).mockReturnValue(response);
    onTestFinished(() => hanging.mockRestore());
  }
  const context = fakeContext({ side: "input" });
  const config = pigeonholeSchema.parse({ path: tmpdir() });
  const consumer = await plugin.endpoints!["pigeonhole"]!.input!.open(config, context);
  const failing = expect(consumer.receive(1, context.signal)).rejects.toMatchObject({ code: "MQB_TIMEOUT" });
  await context.clock.advance(60_000);
  await failing;
  respond();
  await consumer.close();
});
