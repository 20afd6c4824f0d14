import { Message } from "@mqb/core/plugin";
import { messages, testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { CODECS, compressedMessages } from "./support.ts";

const runner = { describe, it };
const plain = messages(2100, { metadata: true });

for (const algorithm of CODECS) {
  const compressed = await compressedMessages(algorithm, plain);
  const common = {
    plugin,
    middleware: "compression",
    config: { algorithm },
    message: (n: number, side: string) => (side === "input" ? compressed[n]! : plain[n]!),
    transforms: true,
  };
  testMiddleware(runner, common);

  // An input drops invalid payloads.
  const { output: _, ...input } = plugin.middlewares!["compression"]!;
  testMiddleware(runner, {
    ...common,
    plugin: { ...plugin, middlewares: { compression: input } },
    config: { algorithm, on_error: "drop" },
    filteredMessage: (n) => new Message(`no frame ${n}`),
  });
}

// A no-op must be transparent.
testMiddleware(runner, { plugin, middleware: "compression", config: { algorithm: "none" } });
