// These tests need no mq-bridge. `claims.nightly.test.ts` confirms that the expected values are its results.
import { describe, test } from "vitest";
import { observe } from "./lab.ts";
import { longForm } from "./long-form/index.ts";

describe.each(Object.entries(longForm))("%s", (_, claims) => {
  for (const claim of claims)
    test.concurrent(claim.title, async ({ expect }) => {
      const { seen, log } = await observe(claim, "mqb");

      expect(seen, log).toEqual(claim.expected.mqb);
      expect(log).toContain(claim.expected.log ?? "");
    });
});
