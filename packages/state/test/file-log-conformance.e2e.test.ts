import { API_VERSION, definePlugin } from "@mqb/sdk";
import { FakeClock, TempDir, testStateStore } from "@mqb/testkit";
import { describe, it } from "vitest";
import { openFile } from "../src/file/store.ts";
import { fileStore } from "../src/index.ts";

// The suite of `@mqb/standard` starts with an empty file, which is a document. This one starts with a log.
testStateStore(
  { describe, it },
  {
    plugin: definePlugin({ name: "state-log", apiVersion: API_VERSION, stores: { file: fileStore } }),
    scheme: "file",
    async fresh() {
      const folder = await TempDir.create();
      const store = await openFile(folder.file("state.json"), new FakeClock());
      await store.putMany([{ key: "ballast", value: Buffer.alloc(64 * 1024) }]);
      await store.close();
      return { url: `file://${folder.path}/state.json`, cleanup: () => folder.remove() };
    },
  },
);
