import { Message } from "@mqb/core/plugin";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { testMiddleware } from "../src/index.ts";
import {
  filterConsumer,
  filterPublisher,
  middlewarePlugin,
  passConsumer,
  passPublisher,
} from "./support/middlewares.ts";

beforeEach(() => {
  vi.spyOn(console, "error");
});

afterEach(() => {
  const printed = [...vi.mocked(console.error).mock.calls];
  vi.restoreAllMocks();
  expect(printed, "a passing scenario prints nothing").toEqual([]);
});

const removed = (n: number): Message => new Message(`unwanted ${n}`);

testMiddleware(
  { describe, it },
  { plugin: middlewarePlugin({ input: passConsumer, output: passPublisher }), middleware: "mw" },
);

testMiddleware(
  { describe, it },
  {
    plugin: middlewarePlugin({ input: filterConsumer, output: filterPublisher }),
    middleware: "mw",
    filteredMessage: removed,
    inspectsMessages: true,
  },
);

testMiddleware({ describe, it }, { plugin: middlewarePlugin({ output: passPublisher }), middleware: "mw" });
