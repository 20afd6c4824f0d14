import { deepEqual } from "node:assert/strict";
import { batchOf, type MessageBatch, type SourcePartition } from "@mqb/core/plugin";
import { receiveAll, send } from "../helpers.ts";
import type { InputScenario, MiddlewareLab, MiddlewareSubject, OutputScenario } from "../types.ts";

const NAME = "keeps the source position of each message";
const PARTITION: SourcePartition = { id: "test", settled: undefined };
const OFFSETS = [10n, 11n, 12n];

const skipReason = ({ tested }: MiddlewareSubject): string | undefined =>
  tested.losesPositions ? "it merges messages" : undefined;

export const inputPositions: InputScenario = {
  name: NAME,
  skipReason,
  async run(lab) {
    lab.source.push(positioned(lab));
    const { deliveries } = await receiveAll(lab, OFFSETS.length);
    assertOffsets(deliveries.map(({ batch }) => batch));
    for (const delivery of deliveries) await lab.settled(delivery.commit());
  },
};

export const outputPositions: OutputScenario = {
  name: NAME,
  skipReason,
  async run(lab) {
    await send(lab, positioned(lab));
    assertOffsets(lab.sink.sends);
  },
};

function positioned(lab: MiddlewareLab): MessageBatch {
  const batch = batchOf(lab.messages(OFFSETS.length));
  batch.positions = (index) => ({ partition: PARTITION, offset: OFFSETS[index]! });
  return batch;
}

/** The further parts of a split message repeat its offset. */
function assertOffsets(batches: readonly MessageBatch[]): void {
  const positions = batches.flatMap((batch) => Array.from(batch, (_, index) => batch.positions?.(index)));
  const offsets = positions.filter((position) => !position?.part).map((position) => position?.offset);
  deepEqual(offsets, OFFSETS, "use batchStage, or call inheritPositions for a new batch");
}
