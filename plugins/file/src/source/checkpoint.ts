import { rm, stat } from "node:fs/promises";
import { resolve } from "node:path";
import { type Checkpoint, type CheckpointContext, errors } from "@mqb/sdk";
import { PRIVATE_MODES } from "@mqb/sdk/unstable";
import { replaceFile } from "@mqb/state";
import { type FileConfig, modeOf } from "../config.ts";
import { currentFile } from "./follow/position.ts";
import { OffsetFile } from "./offset-file.ts";
import { checkpointInStore } from "./stored-offset.ts";

const DIGITS = 20;

/** The position of a group, stored in `checkpoint_store` or `<path>.<group>.offset`. Other modes have no checkpoint. */
export function groupCheckpoint(config: FileConfig, context: CheckpointContext): Checkpoint | undefined {
  if (config.checkpoint_store != null) return checkpointInStore(config, context);

  const { baseDir, assertWritable } = context;
  if (modeOf(config) !== "group_subscribe") return undefined;
  const path = resolve(baseDir, config.path);
  const position = `${path}.${config.group_id}.offset`;
  return {
    source: `file:${config.path}:${config.group_id}`,
    async read() {
      const stored = await new OffsetFile(position).read();
      if (!stored) return undefined;
      const offset = "files" in stored ? (currentFile(stored)?.offset ?? 0) : stored.offset;
      return { value: `int:${offset}`, updatedAt: Math.floor((await stat(position)).mtimeMs) };
    },
    async write(value) {
      const [, digits] = /^(?:int:)?(\d{1,20})$/.exec(value) ?? [];
      if (digits === undefined) throw invalidPosition(config, value, "it is a number of bytes, e.g. int:0");
      const size = (await stat(path).catch(() => undefined))?.size;
      if (size !== undefined && BigInt(digits) > BigInt(size)) {
        throw invalidPosition(config, value, `the file has ${size} bytes`);
      }
      assertWritable?.(position);
      // Without the list of files, the offset applies to the current file.
      await rm(`${position}.id`, { force: true });
      await replaceFile(position, BigInt(digits).toString().padStart(DIGITS, "0"), PRIVATE_MODES.file);
    },
    async clear() {
      await rm(position, { force: true });
      await rm(`${position}.id`, { force: true });
    },
  };
}

function invalidPosition({ path }: FileConfig, value: string, reason: string): Error {
  return errors.INVALID_CONFIG(
    { target: path, reason: `"${value}" cannot be the position: ${reason}` },
    { hint: "a position must be the start of a record; mqb checkpoint reset reads from the beginning" },
  );
}
