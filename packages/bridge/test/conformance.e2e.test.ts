import { definePlugin, Message } from "@mqb/core/plugin";
import { testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import { toMiddlewareDefinition } from "../src/registry/middleware.ts";

const selectMessages = (messages: readonly Message[]) =>
  messages.map((message) => (message.text().startsWith("unwanted") ? null : message));

testMiddleware(
  { describe, it },
  {
    plugin: definePlugin({
      name: "code",
      apiVersion: 2,
      middlewares: {
        mine: toMiddlewareDefinition("mine", () => ({ onReceive: selectMessages, onSend: selectMessages })),
      },
    }),
    middleware: "mine",
    config: "anything",
    filteredMessage: (n) => new Message(`unwanted ${n}`),
    inspectsMessages: true,
  },
);
