import { type DecodedBatch, recordsBefore } from "@mqb/formats";
import { batchOf, type MessageBatch } from "@mqb/sdk";

export interface StampOptions {
  /** The path as configured; part names contain its hash. */
  readonly path: string;
  readonly positions: boolean;
  /** Set for sources whose record numbers differ between runs. */
  readonly epoch: number | undefined;
  readonly offsets: boolean;
}

/** Creates a function that adds a record's position to its metadata; undefined if not configured. */
export function createStamp(
  options: StampOptions,
): ((record: number, offsetAfter: number, into: Map<string, string>) => void) | undefined {
  const { path, positions, epoch, offsets } = options;
  if (!positions && !offsets) return undefined;
  return (record, offsetAfter, into) => {
    if (offsets) into.set("file_offset", String(offsetAfter));
    if (!positions) return;
    into.set("mqb.src.file_path", path);
    into.set("mqb.src.file_record", String(record));
    if (epoch !== undefined) into.set("mqb.src.file_epoch", String(epoch));
  };
}

/**
 * Names the records of a batch in errors and, with `positions`, in their metadata.
 * @param first The index of the batch's first record in the file.
 */
export function withOrigin(
  batch: MessageBatch,
  path: string,
  first: number,
  positions: boolean,
  numbers?: DecodedBatch["numbers"],
): MessageBatch {
  const stamp = createStamp({ path, positions, epoch: undefined, offsets: false });
  const stamped =
    stamp &&
    Array.from(batch, (message, index) => {
      const metadata = new Map<string, string>();
      stamp(first + index, 0, metadata);
      return message.with({ metadata });
    });
  const result = stamped ? batchOf(stamped) : batch;
  result.locate = (index) => `record ${first + recordsBefore(numbers, index) + 1} of ${path}`;
  return result;
}
