import { describe, expect, it } from "vitest";
import { Body } from "../src/body.ts";

describe("Body", () => {
  it("merges small chunks", () => {
    const body = new Body();
    const bytes = Buffer.from(Array.from({ length: 10_000 }, (_, i) => i % 251));
    for (const byte of bytes) body.add(Buffer.of(byte));
    expect(body.count).toBeLessThan(300);
    expect(body.toBuffer()).toEqual(bytes);
  });

  it("does not copy large chunks", () => {
    const body = new Body();
    const chunk = Buffer.alloc(1024, 1);
    for (let i = 0; i < 300; i++) body.add(chunk);
    expect([body.count, body.size, body.toBuffer().length]).toEqual([300, 300 * 1024, 300 * 1024]);
  });
});

it("collects a large body of known length in one buffer", () => {
  const chunks = Array.from({ length: 40 }, (_, i) => Buffer.alloc(65_536, i));
  const body = new Body(40 * 65_536);
  for (const chunk of chunks) body.add(chunk);
  expect(body.toBuffer().equals(Buffer.concat(chunks))).toBe(true);
  expect(body.count).toBe(0);
});
