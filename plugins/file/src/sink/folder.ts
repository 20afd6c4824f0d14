import { localKey, openLocal, openWriter, type WriteMode } from "@mqb/dataset";
import { isMqbError, isTemplate, type MqbError, type OpenContext, type Publisher } from "@mqb/sdk";
import { fileModes } from "@mqb/sdk/unstable";
import { type FileConfig, pathOf } from "../config.ts";
import { fileErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { createDirectories } from "../fs-calls.ts";
import { syncEntries } from "./sync.ts";

/** Opens a directory of rolling files or part files. They are synced to disk before they are acked, whatever `fsync` is. */
export async function openFolder(config: FileConfig, mode: WriteMode, context: OpenContext): Promise<Publisher> {
  const { path } = config;
  if (!isTemplate(path)) {
    context.assertWritable?.(pathOf(config, context));
    try {
      const parents = await createDirectories(pathOf(config, context), fileModes(context).directory);
      for (const parent of parents) await syncEntries(parent);
    } catch (cause) {
      throw fileErrors.PART_DIRECTORY({ path, reason: reasonOf(cause) }, { cause });
    }
  }
  const classify = (cause: unknown): MqbError => {
    if (isMqbError(cause)) return cause;
    return systemCodeOf(cause) === "ENAMETOOLONG"
      ? fileErrors.NOT_WRITABLE({ path, reason: "the name of the part is too long for the file system" }, { cause })
      : fileErrors.WRITE_FAILED({ path, reason: reasonOf(cause) }, { cause });
  };
  const folder = { bucket: openLocal({ local: context }), prefix: localKey(context.baseDir, path), isLocal: true };
  return await openWriter({ ...folder, target: path, mode, options: config, failsRepeats: true, classify }, context);
}
