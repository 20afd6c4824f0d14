import { Message } from "@mqb/sdk";
import { testManifest, testMiddleware } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

testMiddleware(
  { describe, it },
  {
    plugin,
    middleware: "postmark",
    config: { mark: "berlin", once: true },
    transforms: true,
    inspectsMessages: true,
    filteredMessage: (n) => new Message(`marked ${n}`, new Map([["postmark", "berlin"]])),
  },
);
