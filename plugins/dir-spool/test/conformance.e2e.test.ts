import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { type EnvironmentFault, TempDir, type TestTarget, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

interface Target extends TestTarget {
  readonly folder: string;
}

async function target(common: object, input: object, output: object): Promise<Target> {
  const dir = await TempDir.create();
  const path = dir.file("spool");
  return {
    folder: path,
    input: { path, poll_interval_ms: 5, ...common, ...input },
    output: { path, ...common, ...output },
    cleanup: () => dir.remove(),
  };
}

function replacedByFile(side: "input" | "output"): EnvironmentFault<Target> {
  return {
    name: "the directory is replaced by a file",
    side,
    inject({ folder }) {
      // Synchronous, so that the route cannot recreate the directory in between.
      renameSync(folder, `${folder}.moved`);
      writeFileSync(folder, "");
      return () => {
        rmSync(folder);
        renameSync(`${folder}.moved`, folder);
        for (const name of ["PRODUCER", "CONSUMER"]) rmSync(`${folder}/${name}`, { force: true });
      };
    },
  };
}

const config = { input: { path: "spool" }, output: { path: "spool" } };

describe("flat", () => {
  testConnector(
    { describe, it },
    {
      plugin,
      endpoint: "dir_spool",
      config,
      fixture: {
        // The suite writes thousands of chunks. The sharded variant uses the default, which syncs each one.
        fresh: () => target({}, {}, { fsync: "off" }),
        reportsBacklog: true,
        pluginUrl: new URL("../dist/index.js", import.meta.url),
        async sendAsClient({ folder }, messages) {
          mkdirSync(folder, { recursive: true });
          for (const [n, { id, payload, metadata }] of messages.entries()) {
            const chunk = `${folder}/${String(n).padStart(9, "0")}`;
            writeFileSync(`${chunk}.json`, JSON.stringify({ message_id: id, metadata: Object.fromEntries(metadata) }));
            writeFileSync(`${chunk}.bin`, payload);
          }
        },
        waitTimeoutMs: 180_000,
        timeoutMs: 360_000,
        environmentFaults: [replacedByFile("output"), replacedByFile("input")],
        invalidConfigs: [
          { name: "a prefix", side: "output", config: { path: "spool", naming_pattern: "c-{seq}" } },
          { name: "equal extensions", side: "input", config: { path: "spool", payload_extension: ".JSON" } },
          { name: "a control file elsewhere", side: "output", config: { path: "spool", done_file: "../DONE" } },
        ],
      },
    },
  );
});

describe.each([
  ["sharded", { shard_depth: 2, shard_width: 1 }, {}, { naming_pattern: "{seq:04}" }],
  ["read-only", {}, { drain_on_read: false }, { fsync: "off" }],
])("%s", (_name, common, input, output) => {
  const fixture = { fresh: () => target(common, input, output) };
  const variant = { input: { ...config.input, ...input }, output: config.output };
  testConnector({ describe, it }, { plugin, endpoint: "dir_spool", config: variant, fixture, subset: "smoke" });
});
