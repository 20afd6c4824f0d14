import { randomBytes } from "node:crypto";
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { Workspace } from "./support.ts";

const CODECS = ["gzip", "zstd", "lz4"] as const;

/** Appends each payload in a separate run, truncating or modifying the file beforehand. */
async function warnings(compression: (typeof CODECS)[number], between: (path: string, batch: number) => void) {
  await using workspace = await Workspace.create();
  const path = workspace.dir.file("out");
  const logged: string[] = [];
  for (const [batch, payload] of ["first", randomBytes(3000).toString("hex"), "third"].entries()) {
    if (batch > 0) between(path, batch);
    const context = workspace.context();
    const sink = await workspace.sink({ path: "out", format: "raw", compression }, context);
    await sink.send(new Message(payload));
    await sink.close();
    logged.push(...context.log.at("warn"));
  }
  return logged;
}

it.each(CODECS)("refuses to append to a truncated %s file", async (codec) => {
  for (const bytes of [1, 5, 1500]) {
    const truncate = (path: string, batch: number): void => {
      if (batch === 2) truncateSync(path, readFileSync(path).length - bytes);
    };
    await expect(warnings(codec, truncate), `${bytes} bytes cut off`).rejects.toMatchObject({
      kind: "config",
      message: expect.stringContaining(`cut off within ${codec} data, so appended data would be unreadable`) as string,
    });
  }
});

it.each(CODECS)("does not warn for a complete %s file", async (codec) => {
  expect(await warnings(codec, () => {})).toEqual([]);
});

it("ignores magic bytes inside the last member", async () => {
  const content = Buffer.from("1f8b08000000000000031f8b08000000000000030a", "hex");
  const replaced = (path: string): void => writeFileSync(path, gzipSync(content, { level: 0 }));
  expect(await warnings("gzip", replaced)).toEqual([]);
});
