import { optionsOfFile, unreadBytes } from "@mqb/dataset";
import type { BacklogContext, OpenContext } from "@mqb/sdk";
import { type BacklogProbe, backlogProbe } from "@mqb/sdk/unstable";
import { type FileConfig, modeOf, pathOf, recordSettings } from "../config.ts";
import { statIfExists } from "../fs-calls.ts";
import { listSource } from "./file-list.ts";
import { OffsetFile } from "./offset-file.ts";
import { STATE } from "./open.ts";
import { FILES } from "./open-source.ts";
import { isStdin } from "./stream-input.ts";

/** Measures the bytes after the acknowledged offset of a file, or those of the unfinished files of a directory. */
export function openBacklog(config: FileConfig, context: OpenContext): BacklogProbe | undefined {
  if (isStdin(pathOf(config, context))) return undefined;
  return backlogProbe<FileConfig, void>(
    {
      name: "file",
      target: ({ path }) => path,
      client: { connect: async () => {}, close() {} },
      async backlog(probing) {
        const files = context.session.get(FILES) ?? (await listSource(config, context));
        const bytes = files ? unreadBytes(files, await probing.position()) : await bytesLeft(probing);
        return bytes === undefined ? undefined : { bytes };
      },
    },
    config,
    context,
  );
}

async function bytesLeft(context: BacklogContext<FileConfig, void>): Promise<number | undefined> {
  const config = optionsOfFile(context.config, context.config.path);
  // Their offsets do not count the bytes of the file.
  if (config.format === "parquet" || recordSettings(config, context).isPacked) return undefined;
  const path = pathOf(config, context);
  const stats = await statIfExists(path);
  if (!stats?.isFile()) return undefined;
  const size = Number(stats.size);
  const mode = modeOf(config);
  const { generation, offset = 0 } = context.session.get(STATE)?.acked ?? {};
  // Until the source has opened, only the store knows the offset.
  if (!generation && config.checkpoint_store != null) return undefined;
  const group = mode === "group_subscribe" ? new OffsetFile(`${path}.${config.group_id}.offset`) : undefined;
  const from = generation ? { offset: offset - generation.shift, identity: generation.identity } : await group?.load();
  if (!from) return mode === "subscribe" || (group && config.read_from_tail) ? 0 : size;
  // A replaced or truncated file is read from its start.
  const isSame = (from.identity?.ino ?? String(stats.ino)) === String(stats.ino) && from.offset <= size;
  return isSame ? size - Math.max(0, from.offset) : size;
}
