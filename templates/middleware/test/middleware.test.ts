import { Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { addMark } from "../src/middleware.ts";

function apply(once: boolean, metadata: Record<string, string>) {
  const message = new Message("a", new Map(Object.entries(metadata)));
  return addMark(message, { mark: "berlin", key: "postmark", once }).map((result) =>
    Object.fromEntries(result.metadata),
  );
}

describe("postmark", () => {
  it("sets the mark and keeps the other metadata", () => {
    expect(apply(true, { kind: "order", postmark: "paris" })).toEqual([{ kind: "order", postmark: "berlin" }]);
  });

  it("drops a message that has the mark only if once is set", () => {
    expect(apply(true, { postmark: "berlin" })).toEqual([]);
    expect(apply(false, { postmark: "berlin" })).toEqual([{ postmark: "berlin" }]);
  });
});
