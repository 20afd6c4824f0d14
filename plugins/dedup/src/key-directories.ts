import { basename } from "node:path";
import type { KeyDirectories } from "@mqb/state";
import type { DeduplicationSettings } from "./config.ts";
import { folderOf } from "./location.ts";
import { type FileReport, inspectFolder, isDamaged } from "./log/inspect.ts";
import { repairFolder } from "./log/repair.ts";

/** The service behind `mqb state check` and `mqb state repair`. */
export const keyDirectories: KeyDirectories = {
  locate: (config, route, baseDir) => folderOf(config as DeduplicationSettings, route, baseDir),

  async check(directory, now) {
    const files = await inspectFolder(directory, now);
    if (!files || files.length === 0) return { state: "absent", details: [] };
    const total = (key: "keys" | "expired"): number => files.reduce((sum, file) => sum + file[key], 0);
    const summary = `${total("keys")} keys in ${files.length} ${files.length === 1 ? "file" : "files"}, ${total("expired")} more expired`;
    return { state: files.some(isDamaged) ? "damaged" : "intact", details: [summary, ...files.flatMap(describeFile)] };
  },

  async repair(directory) {
    const details = (await repairFolder(directory)).map(({ file, kept, lost, bytes }) => {
      const result = bytes > 0 ? `rewritten with ${bytes} bytes` : "removed";
      return `${basename(file)} was ${result}, ${lost} bytes could not be read; the original is ${kept}`;
    });
    return { state: details.length > 0 ? "repaired" : "intact", details };
  },
};

function describeFile({ file, bytes, damaged, unfinished, headless }: FileReport): string[] {
  const lines = damaged.map(({ from, to }) => `damaged from byte ${from} to ${to}`);
  if (headless) lines.unshift(`unreadable from the start (${bytes} bytes)`);
  if (unfinished)
    lines.push(`incomplete last write from byte ${unfinished.from} to ${unfinished.to}, which is harmless`);
  return lines.map((line) => `${basename(file)}: ${line}`);
}
