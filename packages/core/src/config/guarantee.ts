import type { Guarantee } from "../contract/capabilities.ts";
import type { ReplayHazard } from "../contract/effects.ts";
import type { MessageFlow } from "./message-flow.ts";
import { overwrites, readerCondition, sourceOrder } from "./order.ts";
import type { ResolvedEndpoint } from "./resolve.ts";

export interface InferredGuarantee {
  readonly level: Guarantee;
  /** An explanation that names the limiting endpoint or middleware. */
  readonly reason: string;
  /** How to reach the next level, if that is known. */
  readonly remedy?: string | undefined;
}

/** An output without nested outputs, and the messages that reach it. */
export interface ReachedSink {
  readonly endpoint: ResolvedEndpoint;
  readonly flow: MessageFlow;
}

const ORDER: readonly Guarantee[] = ["at_most_once", "at_least_once", "effectively_once"];

/** The delivery guarantee that follows from the declarations of every endpoint and middleware of a route. */
export function inferGuarantee(
  input: ResolvedEndpoint,
  output: ResolvedEndpoint,
  sinks: readonly ReachedSink[],
): InferredGuarantee {
  const guarantee = inferLevel(input, output, sinks);
  const { lossCondition } = input.hints;
  if (lossCondition === undefined || guarantee.level === "at_most_once") return guarantee;
  return { ...guarantee, reason: `${guarantee.reason}; ${lossCondition}` };
}

function inferLevel(
  input: ResolvedEndpoint,
  output: ResolvedEndpoint,
  sinks: readonly ReachedSink[],
): InferredGuarantee {
  const [source, sink] = [input.input!, output.output!];
  if (source.redelivery !== "durable") {
    // The first entry is the outermost, so the first one above a durable layer is the one that weakens it.
    const weakening = input.middlewares.find(({ below }) => "redelivery" in below && below.redelivery === "durable");
    const reason = weakening
      ? `the middleware "${weakening.name}" acknowledges messages before they are delivered`
      : `the input "${input.type}" cannot redeliver a message after a crash`;
    const setting = input.hints.durableSetting;
    return { level: "at_most_once", reason, ...(setting !== undefined && { remedy: `set ${setting} on the input` }) };
  }
  if (!sink.confirms) return { level: "at_most_once", reason: `the output "${output.type}" does not confirm writes` };
  const hazard = sinks.map(hazardAt).find(Boolean);
  if (hazard) return { level: "at_least_once", ...hazard };
  const reasons = new Set(sinks.flatMap(({ endpoint }) => describeIdempotence(endpoint) ?? []));
  if (reasons.size === 0) return { level: "at_least_once", ...notIdempotent(output) };

  const reason = [...reasons].join(", and ");
  const replacing = sinks.find(({ endpoint }) => replacesRecords(endpoint))?.endpoint;
  if (replacing && sourceOrder(source) === "none") {
    const reordering = `the input "${input.type}" has no order, so an old message can replace a newer one in the output "${replacing.type}"`;
    return {
      level: "at_least_once",
      reason: reordering,
      remedy: "use an input that keeps the order, such as a FIFO queue",
    };
  }
  const condition = replacing && readerCondition(input);
  return { level: "effectively_once", reason: condition ? `${reason}, provided that ${condition}` : reason };
}

/** A record that is keyed by the message id has only one version, and so has one that a unique key protects. */
function replacesRecords({ output }: ResolvedEndpoint): boolean {
  const key = output!.idempotent ? output!.idempotent.key : [];
  return overwrites(output!) && key.length > 0 && !key.includes("id");
}

function hazardAt({ endpoint, flow }: ReachedSink): ReplayHazard | undefined {
  const { idempotent, readOnly } = endpoint.output!;
  if (readOnly) return flow.hazard;
  if (isIdempotentByPosition(endpoint)) return flow.hazard ?? flow.positionLoss ?? flow.splitDifference;
  // A plugin in JavaScript may declare `true`.
  if (!idempotent || !Array.isArray(idempotent.key)) return notIdempotent(endpoint);
  const parts = [...idempotent.key, ...(idempotent.values ?? [])];
  const subject = `the output "${endpoint.type}"`;
  if (parts.includes("generated")) {
    const reason = `${subject} uses a generated value, which differs on a replay`;
    return { reason, remedy: "replace ${gen:…} with a value of the message" };
  }
  if (parts.includes("metadata:mqb.id") && !flow.hasIdentity) {
    const reason = `${subject} is keyed by mqb.id, which no middleware of this route sets`;
    return {
      reason,
      remedy: 'add id: "${payload:order_id}" to the input, or id: "${metadata:mqb.id}" if senders set it',
    };
  }
  const difference = flow.difference(parts);
  return flow.hazard ?? (difference && { ...difference, reason: `${difference.reason}, and ${subject} depends on it` });
}

function isIdempotentByPosition({ output }: ResolvedEndpoint): boolean {
  const { storesPositions, idempotent } = output!;
  if (!storesPositions || !idempotent) return false;
  return idempotent.key.includes("position");
}

function notIdempotent({ type, output }: ResolvedEndpoint): ReplayHazard {
  const { hazard = { reason: "may write a repeated message twice" } } = output!;
  return { ...hazard, reason: `the output "${type}" ${hazard.reason}` };
}

function describeIdempotence({ type, output }: ResolvedEndpoint): string | undefined {
  const { idempotent } = output!;
  if (!idempotent) return undefined;
  const key = idempotent.key.length > 0 ? idempotent.key.join(", ") : "its content";
  const condition = idempotent.verifies === undefined ? "" : ` (startup verifies that ${idempotent.verifies})`;
  return `the output "${type}" recognizes a replayed message by ${key}${condition}`;
}

/** The reason for a guarantee, followed by the remedy if there is one. */
export function describeGuarantee({ reason, remedy }: InferredGuarantee): string {
  return remedy === undefined ? reason : `${reason}; ${remedy}`;
}

export function isWeaker(inferred: Guarantee, required: Guarantee): boolean {
  return ORDER.indexOf(inferred) < ORDER.indexOf(required);
}
