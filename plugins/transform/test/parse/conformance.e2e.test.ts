import { Message } from "@mqb/core/plugin";
import { testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../../src/index.ts";

const METADATA = new Map([["kept", "ä b"]]);
const common = { plugin, middleware: "parse", transforms: true };

testMiddleware(
  { describe, it },
  {
    ...common,
    config: "combined",
    message: (n) => new Message(`::1 - - [31/Jan/2026:12:00:00 +0000] "GET /${n} HTTP/1.1" 200 ${n}`, METADATA),
    filteredMessage: (n) => new Message(" ".repeat(n + 1), METADATA),
  },
);

testMiddleware(
  { describe, it },
  {
    ...common,
    config: { format: "logfmt", field: "line" },
    message: (n) => new Message(`{"id":${n},"line":"n=${n}"}`, METADATA),
  },
);
