import { kindOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { handlerByKind } from "../src/index.ts";
import { context } from "./setup.ts";

const of = (kind?: string): Message => new Message("x", kind === undefined ? undefined : new Map([["kind", kind]]));
const handlers = { a: () => new Message("from a"), b: async () => undefined };

function thrown(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return expect.unreachable();
}

describe("handlerByKind", () => {
  it("dispatches on the metadata `kind`", async () => {
    const handle = handlerByKind(handlers);
    expect(((await handle(of("a"), context)) as Message).text()).toBe("from a");
    expect(await handle(of("b"), context)).toBeUndefined();
  });

  it("fails messages with an unknown or missing kind", () => {
    const handle = handlerByKind(handlers);
    const unknown = thrown(() => handle(of("c"), context));
    expect(kindOf(unknown, "retryable")).toBe("permanent");
    expect(unknown).toMatchObject({
      code: "MQB_BRIDGE_UNKNOWN_KIND",
      message: 'there is no handler for messages of kind "c"',
      hint: "handlers: a, b; add a fallback, or set onUnknownKind",
    });
    expect(thrown(() => handle(of(), context))).toMatchObject({ message: 'the message has no "kind" metadata' });
    expect(thrown(() => handle(of("constructor"), context))).toMatchObject({ code: "MQB_BRIDGE_UNKNOWN_KIND" });
  });

  it("passes or drops them if configured", () => {
    const message = of("c");
    expect(handlerByKind(handlers, { onUnknownKind: "pass" })(message, context)).toBe(message);
    expect(handlerByKind(handlers, { onUnknownKind: "drop" })(message, context)).toBeUndefined();
  });

  it("prefers the fallback", () => {
    const fallback = new Message("fallback");
    const handle = handlerByKind(handlers, { fallback: () => fallback, onUnknownKind: "drop" });
    expect(handle(of("c"), context)).toBe(fallback);
    expect(handle(of(), context)).toBe(fallback);
  });
});
