import { Message } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

const METADATA = new Map([["kept", "ä b"]]);
const message = (n: number) => new Message(`{"n":${n},"rest":[ ${n} ]}`, METADATA);
const from = { static: { body: '{"name":"${payload:n}"}', raw: true } };
const common = { plugin, middleware: "lookup", transforms: true, context: () => ({ plugins: [standard] }) };
// An endpoint in a test context declares no capabilities, so it gets one request at a time.
const inspectsMessages = true;
const children = [{ type: "static", hints: { batchedReplies: true } }];

for (const concurrency of [1, 8]) {
  testMiddleware(
    { describe, it },
    { ...common, message, inspectsMessages, config: { from, into: "user.rec", concurrency } },
  );
  testMiddleware(
    { describe, it },
    {
      ...common,
      message,
      inspectsMessages,
      config: {
        concurrency,
        on_error: "write_null",
        entries: [
          { from, into: "a", cache: { key: "${payload:n}" } },
          { from, into: "b.c", metadata: { m: "${payload:n}" } },
        ],
      },
    },
  );
}

// Batched requests; keys are read without materializing messages.
testMiddleware(
  { describe, it },
  {
    ...common,
    message,
    config: { from, into: "user.rec", cache: { key: "${payload:n}" } },
    context: () => ({ plugins: [standard], children }),
  },
);

// The payload is replaced, and may be anything.
testMiddleware({ describe, it }, { ...common, inspectsMessages, config: { from, into: "$" } });

// Messages without a match are filtered.
testMiddleware(
  { describe, it },
  {
    ...common,
    inspectsMessages,
    message: (n) => new Message(`{"id":"u${n}"}`, METADATA),
    filteredMessage: () => new Message('{"id":""}', METADATA),
    config: { from: { static: { body: "${payload:id}", raw: true } }, into: "user", on_missing: "drop" },
  },
);
