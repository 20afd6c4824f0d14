import { mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { testConnector, testManifest } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "pigeonhole",
    config: { input: { path: "inbox" }, output: { path: "inbox" } },
    fixture: {
      async fresh() {
        const path = await mkdtemp(join(tmpdir(), "mqb-pigeonhole-"));
        return {
          path,
          input: { path, poll_ms: 5 },
          output: { path },
          cleanup: () => rm(path, { recursive: true, force: true }),
        };
      },
      environmentFaults: [
        {
          name: "the directory is missing",
          async inject({ path }) {
            await rename(path, `${path}-moved`);
            return () => rename(`${path}-moved`, path);
          },
        },
      ],
      invalidConfigs: [
        { name: "a path that is a file", side: "input", config: { path: fileURLToPath(import.meta.url) } },
      ],
      reportsBacklog: true,
    },
  },
);
