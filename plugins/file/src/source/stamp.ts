import type { OpenContext } from "@mqb/sdk";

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

/** The start time of a run in milliseconds, strictly increasing within a bridge. */
export function epochOf(context: Pick<OpenContext, "local" | "clock">): number {
  const last = context.local("file:epoch", () => ({ value: 0 }));
  last.value = Math.max(last.value + 1, context.clock.now());
  return last.value;
}
