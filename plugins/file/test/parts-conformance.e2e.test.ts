import { readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { Message } from "@mqb/core/plugin";
import { TempDir, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

/** Part files are read by name; the suite sends messages with positions, as a file source stamps them. */
testConnector(
  { describe: (title, body) => describe(`${title}, part files`, body), it },
  {
    plugin,
    endpoint: "file",
    config: { output: { path: "x", format: "raw", name_by: "source_position" } },
    fixture: {
      environmentFaults: [
        {
          name: "the directory is replaced by a file",
          async inject({ output }) {
            const { path } = output as { path: string };
            await rename(path, `${path}.aside`);
            await writeFile(path, "");
            return async () => {
              await rm(path);
              await rename(`${path}.aside`, path);
            };
          },
        },
      ],
      preserves: { empty: false, bytes: false, specialCharacters: false, large: false, metadata: false, ids: false },
      message: (n) =>
        new Message(
          `message ${n}`,
          new Map([
            ["mqb.src.file_path", "in.txt"],
            ["mqb.src.file_record", `${n}`],
          ]),
        ),
      rejectedMessage: () => new Message("no position"),
      async fresh() {
        const dir = await TempDir.create();
        const parts = dir.file("parts");
        return {
          output: { path: parts, format: "raw", name_by: "source_position" },
          async read() {
            const names = (await readdir(parts)).sort();
            const texts = await Promise.all(names.map((name) => readFile(`${parts}/${name}`, "utf8")));
            return texts
              .join("")
              .split("\n")
              .slice(0, -1)
              .map((text) => new Message(text));
          },
          cleanup: () => dir.remove(),
        };
      },
    },
  },
);
