import { expect, it } from "vitest";
import { toMessage } from "../src/protocol.ts";

it("drops source metadata that a peer sends", () => {
  const metadata = ["mqb.src.nats_subject", "mqb.id"].map((key) => ({ key, value: "x" }));
  expect([...toMessage({ payload: new Uint8Array(), id: "", metadata }, true).metadata.keys()]).toEqual(["mqb.id"]);
});
