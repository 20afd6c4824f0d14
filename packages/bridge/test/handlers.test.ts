import { codeOf, describeError, kindOf, Message } from "@mqb/core/plugin";
import { describe, expect, expectTypeOf, it } from "vitest";
import * as z from "zod";
import { command, event, handlerByKind, jsonMessage } from "../src/index.ts";
import { context } from "./setup.ts";

const order = z.strictObject({ id: z.number(), items: z.array(z.string()) });
const received = new Message(
  '{"id":1,"items":["a"]}',
  new Map([["trace", "t"]]),
  "00000000-0000-4000-8000-000000000001",
);

async function failure(run: () => unknown): Promise<unknown> {
  try {
    await run();
  } catch (error) {
    return error;
  }
  return expect.unreachable();
}

describe("a command", () => {
  it("stays synchronous for a synchronous function", () => {
    expect(command(order, ({ id }) => id)(received, context)).toBe(1);
    expect(command(order, async ({ id }) => id)(received, context)).toBeInstanceOf(Promise);
  });

  it("propagates errors", async () => {
    const cause = Object.assign(new Error("no"), { retryable: false });
    expect(await failure(() => command(() => Promise.reject(cause))(received, context))).toBe(cause);
    expect(await failure(() => event(() => Promise.reject(cause))(received, context))).toBe(cause);
  });
});

describe("an event handler", () => {
  it("publishes nothing and awaits the function", async () => {
    const seen: string[] = [];
    expect(event((message) => seen.push(message.text()))(received, context)).toBeUndefined();
    const late = event(async (message) => {
      await Promise.resolve();
      seen.push(message.id);
    })(received, context);
    expect(seen).toHaveLength(1);
    expect(await late).toBeUndefined();
    expect(seen).toEqual([received.text(), received.id]);
  });
});

describe("a handler with a schema", () => {
  it("gets the value and the message, with the types of the schema", async () => {
    const handle = command(order, (value, message) => {
      expectTypeOf(value).toEqualTypeOf<{ id: number; items: string[] }>();
      expectTypeOf(message).toEqualTypeOf<Message>();
      return `${value.id} ${value.items[0]} ${message.metadata.get("trace")}`;
    });
    expect(await handle(received, context)).toBe("1 a t");
  });

  it("supports transforming and asynchronous schemas", async () => {
    const later = z.object({ id: z.number() }).transform(async ({ id }) => id * 2);
    const seen: number[] = [];
    await event(later, (doubled) => {
      expectTypeOf(doubled).toEqualTypeOf<number>();
      seen.push(doubled);
    })(received, context);
    expect(seen).toEqual([2]);
  });

  it.each([
    ["not json", "MQB_CORE_NOT_JSON", /not valid JSON/],
    ['{"id":"1","items":[2]}', "MQB_BRIDGE_INVALID", /id: .*items\.0: /],
    ['{"id":1,"items":[],"more":1}', "MQB_BRIDGE_INVALID", /more/],
  ])("rejects %s permanently with the reason", async (payload, code, reason) => {
    const message = new Message(payload);
    const error = await failure(() => command(order, () => expect.unreachable())(message, context));
    expect(codeOf(error)).toBe(code);
    expect(kindOf(error, "retryable")).toBe("permanent");
    expect(describeError(error)).toMatch(reason);
    expect(describeError(error)).toContain(message.id);
  });

  it("uses a custom parser", async () => {
    const parse = (message: Message) => ({ id: Number(message.text()), items: [] });
    const handle = command(order, ({ id }) => `${id}`, { parse });
    expect(await handle(new Message("12"), context)).toBe("12");
  });

  it("works with handlerByKind", async () => {
    const handle = handlerByKind({
      order: command(order, ({ id }) => jsonMessage({ done: id }, { kind: "done" })),
      ping: event(() => {}),
    });
    const published = (await handle(jsonMessage({ id: 4, items: [] }, { kind: "order" }), context)) as Message;
    expect(published.text()).toBe('{"done":4}');
    expect(published.metadata.get("kind")).toBe("done");
    expect(await handle(jsonMessage({}, { kind: "ping" }), context)).toBeUndefined();
    expect(codeOf(await failure(() => handle(jsonMessage({}, { kind: "other" }), context)))).toBe(
      "MQB_BRIDGE_UNKNOWN_KIND",
    );
  });

  it("validates its arguments at compile time and at runtime", () => {
    // @ts-expect-error the value has no such member
    command(order, (value) => value.total);
    // @ts-expect-error a schema is needed
    expect(() => command({}, () => undefined)).toThrow(TypeError);
    // @ts-expect-error the handler must be a function
    expect(() => event(order, "x")).toThrow(TypeError);
    // @ts-expect-error a function is needed
    expect(() => event()).toThrow(TypeError);
    // @ts-expect-error a bigint is not a message
    command(() => 1n);
  });
});

describe("jsonMessage", () => {
  it.each(["id", "_id", "message_id"])("does not take its id from the member %s", (name) => {
    expect(jsonMessage({ [name]: 7, s: "created" }).id).not.toBe(jsonMessage({ [name]: 7, s: "paid" }).id);
  });

  it.each([[{ id: -1 }], [{ id: 1.5 }], [{ id: null }], [[1]], [null], ["text"], [Object.create({ id: 1 })]])(
    "has a fresh id where %j has none",
    (value) => {
      expect(jsonMessage(value).id).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-7/);
    },
  );

  it("has the metadata and the id that are given", () => {
    const id = "00000000-0000-4000-8000-000000000002";
    for (const metadata of [{ a: "1" }, new Map([["a", "1"]])]) {
      const message = jsonMessage({ id: 1 }, { id, metadata, kind: "k" });
      expect(message.id).toBe(id);
      expect([...message.metadata]).toEqual([
        ["a", "1"],
        ["kind", "k"],
      ]);
    }
  });
});
