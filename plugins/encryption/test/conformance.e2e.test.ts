import { Message } from "@mqb/core/plugin";
import { testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { CIPHERS, KEY, sealOne } from "./support.ts";

const METADATA = new Map([["kept", "ä b"]]);

for (const cipher of CIPHERS) {
  for (const authenticate_metadata of [[], ["kept"]]) {
    const config = { cipher, key: KEY, authenticate_metadata };
    const message = (n: number, side: "input" | "output"): Message => {
      const text = `message ${n}`;
      return new Message(side === "input" ? sealOne(text, config, METADATA) : text, METADATA);
    };
    const common = { plugin, middleware: "encryption", config, message, transforms: true };
    testMiddleware({ describe, it }, { ...common, inspectsMessages: authenticate_metadata.length > 0 });

    // An input drops messages that fail authentication.
    const { output: _, ...input } = plugin.middlewares!["encryption"]!;
    const removed = (n: number) => new Message(`no envelope ${n}`, METADATA);
    testMiddleware(
      { describe, it },
      {
        ...common,
        config: { ...config, on_error: "drop" },
        plugin: { ...plugin, middlewares: { encryption: input } },
        filteredMessage: removed,
        inspectsMessages: authenticate_metadata.length > 0,
      },
    );
  }
}
