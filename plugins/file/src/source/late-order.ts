import { compareRotatedNames, type RotatedFile } from "@mqb/dataset";

/**
 * Corrects the order of a log's rotated files after a late write has made one of them newer than its successor.
 * Names alone cannot tell, because a counter may run in either direction, so each such pair needs further evidence.
 * @param byTime Oldest first.
 * @returns The files in the order of their names, or `undefined` if the times apply.
 */
export function orderAfterLateWrites(byTime: readonly RotatedFile[]): RotatedFile[] | undefined {
  const byName = byTime.toSorted(compareRotatedNames);
  // A file that is compressed at once gets no late writes.
  if (byName.at(-1)?.isCompressed) return undefined;

  const pairs = byName.slice(1).map((successor, index) => ({ file: byName[index]!, successor }));
  const reversed = pairs.filter(({ file, successor }) => file.orderMs > successor.orderMs);
  const isConfirmed = reversed.every(({ file, successor }) => wasRotatedBefore(file, successor));
  return reversed.length > 0 && isConfirmed ? byName : undefined;
}

function wasRotatedBefore(file: RotatedFile, successor: RotatedFile): boolean {
  if (file.isCompressed !== successor.isCompressed) return file.isCompressed;

  // In a restored backup, the creation times are arbitrary, and later than every write.
  const wasWrittenLate = file.isCompressed || file.modifiedMs >= successor.createdNs / 1_000_000n;
  return wasWrittenLate && file.createdNs < successor.createdNs;
}
