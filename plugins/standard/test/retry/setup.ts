import { CollectingPublisher, FakeClock } from "@mqb/testkit";
import { retryPublisher } from "../../src/retry.ts";
import { retrySchema } from "../../src/retry-config.ts";

/** A retry around a collecting sink. */
export function setUp(config: object = {}) {
  const sink = new CollectingPublisher();
  const clock = new FakeClock();
  const publisher = retryPublisher(sink, retrySchema.parse(config), { clock });
  return { sink, clock, publisher };
}
