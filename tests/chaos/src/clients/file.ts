import { appendFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import type { SinkClient, SourceClient } from "../pairs/pair.ts";

export function fileSource(path: string): SourceClient {
  writeFileSync(path, "");
  return {
    async append(rows) {
      appendFileSync(path, rows.map((row) => `${row}\n`).join(""));
    },
  };
}

export function fileSink(path: string): SinkClient {
  return {
    async progress() {
      return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    },
    async readAll() {
      const lines = readFileSync(path, "utf8").split("\n");
      // The final line break leaves an empty element.
      if (lines.at(-1) === "") lines.pop();
      return lines;
    },
  };
}

/** A file source that resumes from its stored position. */
export function positionedInput(path: string): object {
  return { file: { path, format: "raw", mode: "group_subscribe", group_id: "chaos" } };
}
