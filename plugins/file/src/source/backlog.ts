import { optionsOfFile, unreadBytes } from "@mqb/dataset";
import type { OpenContext } from "@mqb/sdk";
import { type BacklogProbe, backlogProbe } from "@mqb/sdk/unstable";
import { type FileConfig, modeOf, pathOf } from "../config.ts";
import { kindOf, listSource, selectionOf } from "./file-list.ts";
import { versionOf } from "./follow/followed-file.ts";
import type { FoundFile } from "./follow/listing.ts";
import type { FilePosition } from "./follow/position.ts";
import { OffsetFile } from "./offset-file.ts";
import { SCANNER, STATE } from "./open.ts";
import { FILES, isReadOnce } from "./open-source.ts";
import type { StartPosition } from "./position-store.ts";
import { isStdin } from "./stream-input.ts";

/** Measures the bytes after the acknowledged offsets of the files that match. */
export function openBacklog(config: FileConfig, context: OpenContext): BacklogProbe | undefined {
  if (isStdin(pathOf(config, context))) return undefined;
  return backlogProbe<FileConfig, void>(
    {
      name: "file",
      target: ({ path }) => path,
      client: { connect: async () => {}, close() {} },
      async backlog(probing) {
        const kind = await kindOf(config, context);
        const isListed = kind !== "file" && isReadOnce(config, kind, context);
        const listed = isListed && (context.session.get(FILES) ?? (await listSource(config, context)));
        const bytes = listed ? unreadBytes(listed, await probing.position()) : await bytesLeft(config, context);
        return bytes === undefined ? undefined : { bytes };
      },
    },
    config,
    context,
  );
}

async function bytesLeft(config: FileConfig, context: OpenContext): Promise<number | undefined> {
  const isSingleFile = (await kindOf(config, context)) === "file";
  if (isSingleFile && !hasByteOffsets(optionsOfFile(config, config.path))) return undefined;

  const position = await positionOf(config, context);
  // Until the source has opened, only the store knows the position.
  if (!position && config.checkpoint_store != null) return undefined;

  const { matches } = await (await selectionOf(config, context)).list();
  if (isSingleFile && matches.length === 0) return undefined;
  if (!position && (modeOf(config) === "subscribe" || (modeOf(config) === "group_subscribe" && config.read_from_tail)))
    return 0;

  const known = new Map(position && "files" in position ? position.files.map((file) => [file.inode, file]) : []);
  const bare = position && "offset" in position ? position : undefined;
  return matches.reduce((sum, match) => sum + bytesAfter(known.get(String(match.stats.ino)) ?? bare, match), 0);
}

async function positionOf(config: FileConfig, context: OpenContext): Promise<StartPosition | undefined> {
  const { session } = context;
  const acked = session.get(SCANNER)?.table.position ?? session.get(STATE)?.position;
  if (acked || config.checkpoint_store != null || modeOf(config) !== "group_subscribe") return acked;
  return await new OffsetFile(`${pathOf(config, context)}.${config.group_id}.offset`).read();
}

function hasByteOffsets({ format, compression, encryption }: FileConfig): boolean {
  return format !== "parquet" && format !== "json_array" && compression === "none" && encryption == null;
}

function bytesAfter(position: Pick<FilePosition, "offset" | "version"> | undefined, { stats }: FoundFile): number {
  const size = Number(stats.size);
  const { offset = 0, version } = position ?? {};
  if (version === versionOf(stats)) return 0;

  // A truncated file is read from its start.
  return offset <= size ? size - offset : size;
}
