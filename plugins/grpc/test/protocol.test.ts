import { expect, it } from "vitest";
import { toMessage, wire } from "../src/protocol.ts";

it("drops source metadata that a peer sends", () => {
  const metadata = ["mqb.src.nats_subject", "mqb.id"].map((key) => ({ key, value: "x" }));
  expect([...toMessage({ payload: new Uint8Array(), id: "", metadata }, true).metadata.keys()]).toEqual(["mqb.id"]);
});

it("encodes messages of any size without changing earlier ones", () => {
  const messages = [300, 0, 100_000, 5].map((size) => ({
    payload: Buffer.alloc(size, size),
    id: String(size),
    metadata: [
      { key: "é", value: "ü".repeat(size) },
      { key: "", value: "" },
    ],
  }));
  const decoded = messages.map(wire.message.encode).map(wire.message.decode);
  expect(decoded.map(({ payload, ...rest }) => ({ ...rest, payload: Buffer.from(payload) }))).toMatchObject(messages);
});
