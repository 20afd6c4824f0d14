import { join } from "node:path";
import { fileSink, fileSource, positionedInput } from "../clients/file.ts";
import { SmallDisk } from "../small-disk.ts";
import type { Pair } from "./pair.ts";

const DISK_MEBIBYTES = 64;

export const fileToFile: Pair = {
  name: "file-file",
  services: [],
  async open(context) {
    const input = join(context.directory, "in.jsonl");
    const output = join(context.directory, "out.jsonl");
    return {
      plugins: [],
      input: positionedInput(input),
      output: { file: { path: output, format: "raw" } },
      concurrency: 2,
      source: fileSource(input),
      sink: fileSink(output),
      faults: { servers: [] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

/**
 * Adds a deduplication log on a disk that is intermittently full; an existing checkpoint would need no more space. A
 * kill duplicates rows that were written but not yet recorded.
 */
export const fileToFileDedup: Pair = {
  ...fileToFile,
  name: "file-dedup-file",
  async open(context) {
    const disk = SmallDisk.mount(join(context.directory, "state"), DISK_MEBIBYTES);
    context.defer(() => disk?.unmount());
    const store = `file://${join(context.directory, "state", "keys")}`;
    return {
      ...(await fileToFile.open(context)),
      inputMiddlewares: [{ deduplication: { store, ttl_seconds: 86_400, key: "${payload:n}" } }],
      faults: { servers: [], ...(disk && { stateDisk: disk }) },
    };
  },
};
