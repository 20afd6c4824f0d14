import {
  type Clock,
  type Consumer,
  type EndpointStatus,
  errors as commonErrors,
  failed,
  type MessageBatch,
  orAborted,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  type Side,
} from "@mqb/sdk";
import type { ProbeResult } from "@mqb/sdk/commands";
import { type FieldMeta, isNotAttempted, openAll, type ResolvedChild, settleAll, within } from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "./errors.ts";

/** Schema of a nested endpoint. As an output, null selects the `null` endpoint. */
export function endpointField(side: Side, meta: FieldMeta) {
  return z
    .unknown()
    .refine((value) => value !== undefined, { error: "expected an endpoint" })
    .meta({ ...meta, "x-mqb-endpoint": side });
}

/** A composite sink offers the guarantees that all children share, and has the requirements of any child. */
export function combineCapabilities(children: readonly ResolvedChild[]): OutputCapabilities {
  const all = children.map((child) => child.output).filter((item) => item !== undefined);
  const requiresPositions = all.find((item) => item.requiresPositions !== undefined)?.requiresPositions;
  return {
    confirms: all.every((item) => item.confirms),
    replies: all.some((item) => item.replies),
    ordered: all.some((item) => item.ordered),
    idempotent: all.every((item) => item.idempotent) && {
      key: all.flatMap(({ idempotent }) => (idempotent ? idempotent.key : [])),
      values: all.flatMap(({ idempotent }) => (idempotent ? (idempotent.values ?? []) : [])),
    },
    ...(all.every((item) => item.readOnly) && { readOnly: true }),
    ...(all.some((item) => item.appliesChanges) && { appliesChanges: true }),
    ...(all.some((item) => item.emptiesOnRecopy) && { emptiesOnRecopy: true }),
    ...(all.some((item) => item.writesChangesToColumns) && { writesChangesToColumns: true }),
    ...(all.some((item) => item.completesUpdates) &&
      all.every((item) => item.completesUpdates || item.readOnly) && { completesUpdates: true }),
    ...(all.some(needsOrder) && { keepsOrder: "contains a target that depends on ordering" }),
    ...(requiresPositions === undefined ? {} : { requiresPositions }),
  };
}

function needsOrder({ keepsOrder, appliesChanges, idempotent }: OutputCapabilities): boolean {
  const replacedParts = idempotent ? idempotent.values : undefined;
  return Boolean(keepsOrder || appliesChanges || replacedParts?.length);
}

/** Probe for composite endpoints, whose children are probed separately. */
export async function probeComposite(): Promise<readonly ProbeResult[]> {
  return [{ check: "reachable", ok: true, detail: "its endpoints are probed separately" }];
}

/** Opens publishers concurrently. If one fails, closes the others and throws its error. */
export function openPublishers(openings: readonly Promise<Publisher>[]): Promise<Publisher[]> {
  return openAll(openings, (publisher) => publisher.close());
}

/** Flushes all publishers, then throws the first error, if any. */
export async function flushAll(publishers: readonly Publisher[]): Promise<void> {
  await settleAll(publishers.map(async (item) => item.flush?.()));
}

/** Closes all publishers, then throws the first error, if any. */
export async function closeAll(publishers: readonly Publisher[]): Promise<void> {
  await settleAll(publishers.map((item) => item.close()));
}

/** Returns the status of a wrapped endpoint. One that reports none is healthy. */
export function innerStatus(inner: Consumer | Publisher): EndpointStatus {
  return inner.status?.() ?? { healthy: true, target: "" };
}

/** Returns the status of a wrapped endpoint with additional details. */
export function statusWith(inner: Consumer | Publisher, details: Readonly<Record<string, unknown>>): EndpointStatus {
  const status = innerStatus(inner);
  return { ...status, details: { ...status.details, ...details } };
}

/** Combines the statuses of child endpoints, keyed by configuration path. */
export function combineStatuses(kind: string, parts: ReadonlyMap<string, Publisher>): EndpointStatus {
  const statuses = new Map([...parts].map(([name, part]) => [name, innerStatus(part)]));
  const all = [...statuses.values()];
  const error = all.find((item) => item.error !== undefined)?.error;
  const pending = all.flatMap((item) => item.pending ?? []);
  return {
    healthy: all.every((item) => item.healthy),
    target: `${kind}: ${all.map((item) => item.target).join(", ")}`,
    ...(pending.length > 0 ? { pending: pending.reduce((sum, item) => sum + item) } : {}),
    ...(error === undefined ? {} : { error }),
    details: { [kind]: Object.fromEntries(statuses) },
  };
}

/** A batch and the publisher that sends it. */
export interface Part {
  readonly publisher: Publisher;
  /** The configuration path, for errors. */
  readonly path: string;
  readonly batch: MessageBatch;
}

/** Grace period after an abort; shorter than the route's own. */
const ABORT_GRACE_MS = 150;

/**
 * Sends the parts concurrently and returns one result per part. A part that throws, or that ignores an abort beyond the
 * grace period, fails for all of its messages.
 */
export async function sendParts(
  parts: readonly Part[],
  signal: AbortSignal,
  clock: Clock,
): Promise<(readonly Outcome[] | undefined)[]> {
  const results = new Array<readonly Outcome[] | undefined | typeof PENDING>(parts.length).fill(PENDING);
  const sending = Promise.all(
    parts.map(async (part, index) => {
      const result = await sendPart(part, signal);
      results[index] = result;
    }),
  );
  await orAborted(sending, signal).catch(() => within(clock, ABORT_GRACE_MS, sending));
  return results.map((result, index) => {
    if (result !== PENDING) return result;
    const { path, batch } = parts[index]!;
    return allFailed(batch, commonErrors.ABORTED({ target: path, reason: "it did not confirm the messages in time" }));
  });
}

const PENDING: unique symbol = Symbol("not settled");

/** Like `send`, but converts a rejection into a failed outcome for each message. */
export async function sendPart(
  { publisher, path, batch }: Part,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  try {
    const outcomes = await publisher.send(batch, signal);
    if (!outcomes || outcomes.length === batch.length) return outcomes;
    throw errors.PART_OUTCOMES({ path, sent: batch.length, got: outcomes.length });
  } catch (error) {
    return allFailed(batch, error);
  }
}

export function allFailed(batch: MessageBatch, error: unknown): Outcome[] {
  return new Array<Outcome>(batch.length).fill(failed(error));
}

/** Whether the message was not attempted, so that the route sends it again. */
export function isSkipped(outcome: Outcome): boolean {
  return outcome.type === "failed" && isNotAttempted(outcome.error);
}
