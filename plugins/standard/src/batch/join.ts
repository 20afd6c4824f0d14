import { type Delivery, type Disposition, EMPTY_BATCH } from "@mqb/sdk";
import { joinBatches } from "@mqb/sdk/unstable";

/** Merges deliveries of one source. They are committed sequentially, in receive order. */
export function joinDeliveries(parts: readonly Delivery[]): Delivery {
  if (parts.length === 1) return parts[0]!;
  const nonEmpty = parts.map((part) => part.batch).filter((batch) => batch.length > 0);
  return {
    batch: nonEmpty.length > 0 ? joinBatches(nonEmpty) : EMPTY_BATCH,
    async commit(dispositions) {
      let from = 0;
      for (const part of parts) {
        const to = from + part.batch.length;
        await part.commit(to > from ? dispositions?.slice(from, to) : undefined);
        from = to;
      }
    },
    commitPart: parts.some((part) => part.commitPart) ? (dispositions) => commitParts(parts, dispositions) : undefined,
    unsafeRecycle() {
      for (const part of parts) part.unsafeRecycle?.();
    },
    unsafeDetach() {
      const first = parts[0]!.unsafeDetach?.();
      return first && inSequence([first, ...parts.slice(1).map(detachOrCommit)]);
    },
  };
}

async function commitParts(
  parts: readonly Delivery[],
  dispositions: readonly (Disposition | undefined)[],
): Promise<void> {
  let from = 0;
  for (const part of parts) {
    const own = dispositions.slice(from, from + part.batch.length);
    if (own.some((disposition) => disposition !== undefined)) await part.commitPart?.(own);
    from += own.length;
  }
}

function detachOrCommit(part: Delivery): () => Promise<void> {
  return part.unsafeDetach?.() ?? (() => part.commit());
}

function inSequence(acks: readonly (() => Promise<void>)[]): () => Promise<void> {
  return async () => {
    for (const ack of acks) await ack();
  };
}

/** Returns the indices `[from, to)`. */
export function range(from: number, to: number): Uint32Array {
  const positions = new Uint32Array(to - from);
  for (let i = 0; i < positions.length; i++) positions[i] = from + i;
  return positions;
}
