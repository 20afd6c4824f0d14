import { mkdir, rename, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Message } from "@mqb/core/plugin";
import { type ConnectorFixture, type EnvironmentFault, type Preserves, TempDir, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import type { FileOptions } from "../src/index.ts";
import plugin from "../src/index.ts";

interface Variant {
  readonly name: string;
  readonly input?: Partial<FileOptions>;
  readonly both?: Partial<FileOptions>;
  readonly fixture?: Partial<ConnectorFixture>;
}

const lines: Preserves = { empty: false, bytes: false, specialCharacters: false, metadata: false, ids: false };
const row: Partial<ConnectorFixture> = {
  preserves: lines,
  message: (n) => new Message(JSON.stringify({ n: `${n}` })),
  identify: (message) => Number((message.json() as { n: string }).n),
  rejectedMessage: () => new Message("no object"),
};
const loneSurrogate: Partial<ConnectorFixture> = {
  rejectedMessage: () => new Message("x", new Map([["k", "\ud800"]])),
};

/** These work for root too, unlike a change of permissions. */
const faults: readonly EnvironmentFault[] = [
  {
    name: "the file is replaced by a directory",
    async inject({ folder }) {
      const path = join(folder!, "records");
      await rename(path, `${path}.aside`);
      await mkdir(path);
      return async () => {
        await rmdir(path);
        await rename(`${path}.aside`, path);
      };
    },
  },
];

const sendAsClient: NonNullable<ConnectorFixture["sendAsClient"]> = ({ folder }, messages) => {
  const envelopes = messages.map((one) => ({
    message_id: one.id,
    payload: one.text(),
    metadata: Object.fromEntries(one.metadata),
  }));
  return writeFile(join(folder!, "records"), envelopes.map((envelope) => `${JSON.stringify(envelope)}\n`).join(""));
};

const variants: readonly Variant[] = [
  { name: "normal", fixture: { ...loneSurrogate, sendAsClient } },
  { name: "normal in a group", input: { mode: "group_subscribe", group_id: "g" }, fixture: loneSurrogate },
  { name: "normal, deleting", input: { mode: "consume", delete: true } },
  { name: "json", both: { format: "json" } },
  { name: "raw", both: { format: "raw" }, fixture: { preserves: lines } },
  { name: "csv", both: { format: "csv" }, fixture: row },
  { name: "gzip", both: { compression: "gzip" } },
  { name: "zstd", both: { compression: "zstd" } },
];

const invalidConfigs: ConnectorFixture["invalidConfigs"] = [
  { name: "a directory to write to", side: "output", config: { path: "/dev" } },
  { name: "an unknown codec", side: "output", config: { path: "x", compression: "brotli" } },
  { name: "encryption at rest", side: "output", config: { path: "x", encryption: { key: "AAAA" } } },
  { name: "a group without a name", side: "input", config: { path: "x", mode: "group_subscribe" } },
];

/** The nightly run has the full suite for the variants of which CI runs a subset. */
const IS_NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);

for (const { name, input, both, fixture } of variants) {
  const isVariant = ["json", "raw", "zstd"].includes(name);
  if (IS_NIGHTLY && !isVariant) continue;

  testConnector(
    { describe: (title, body) => describe(`${title}, ${name}`, body), it },
    {
      plugin,
      ...(isVariant && !IS_NIGHTLY && { subset: "smoke" as const }),
      endpoint: "file",
      config: { input: { path: "x", ...both, ...input }, output: { path: "x", ...both } },
      fixture: {
        environmentFaults: both ? { none: "tested with the default format" } : faults,
        invalidConfigs,
        ...(!both && { reportsBacklog: "bytes" as const }),
        ...(input && { pluginUrl: new URL("../dist/index.js", import.meta.url) }),
        ...fixture,
        async fresh() {
          const dir = await TempDir.create();
          const path = dir.file("records");
          return {
            input: { path, ...both, ...input },
            output: { path, ...both },
            folder: dir.path,
            cleanup: () => dir.remove(),
          };
        },
      },
    },
  );
}
