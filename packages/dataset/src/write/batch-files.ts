import { failed, freshId, type MessageBatch, type Outcome } from "@mqb/sdk";
import type { FileSet, Group, Output } from "./output.ts";

/** `name_by: write_time`: one file for each folder of a batch, named with a UUIDv7. */
export class BatchFiles implements FileSet {
  private readonly output: Output;

  constructor(output: Output) {
    this.output = output;
  }

  async write(batch: MessageBatch, outcomes: Outcome[], signal: AbortSignal): Promise<void> {
    const { output } = this;
    const groups = await output.plan(batch, outcomes, signal);
    // Named before any upload, so that the names sort in the order of the sends.
    const names = groups.map(() => `${freshId()}.${output.extension}`);
    let failure: Outcome | undefined;
    for (const [i, group] of groups.entries()) {
      failure ??= await writeFile(output, group, names[i]!, group.indices, signal);
      if (failure) for (const index of group.origins) outcomes[index] = failure;
    }
  }
}

/**
 * Writes one file from memory, unless its name exists.
 * @param indices Some of the group's `indices`, in the order for the file.
 * @returns The outcome of its messages if it failed.
 */
export async function writeFile(
  output: Output,
  { folder, format, prepared }: Group,
  name: string,
  indices: Uint32Array,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  try {
    const file = output.createFile(format);
    for (let from = 0, to = 1; from < indices.length; to++) {
      if (to < indices.length && indices[to]! > indices[to - 1]!) continue;
      await file.append(prepared, indices.subarray(from, to));
      from = to;
    }
    await file.finish(signal);
    await output.bucket.write(folder + name, file.spool.toBuffer(), null, signal);
    return undefined;
  } catch (error) {
    return failed(output.classify(error));
  }
}
