import type { Guarantee } from "../contract/capabilities.ts";
import type { MessagePart, ReplayHazard } from "../contract/effects.ts";
import { mention } from "./label.ts";
import type { MessageFlow } from "./message-flow.ts";
import { overwrites, readerCondition, sourceOrder } from "./order.ts";
import type { ResolvedEndpoint } from "./resolve.ts";

export interface InferredGuarantee {
  readonly level: Guarantee;
  /** An explanation that names the limiting endpoint or step. */
  readonly reason: string;
  /** The reason in a few words, for the log line that has just named both endpoints. Default: `reason`. */
  readonly summary?: string | undefined;
  /** How to reach the next level, if that is known. */
  readonly remedy?: string | undefined;
}

/** An output without nested outputs, and the messages that reach it. */
export interface ReachedSink {
  readonly endpoint: ResolvedEndpoint;
  readonly flow: MessageFlow;
}

const ORDER: readonly Guarantee[] = ["at_most_once", "at_least_once", "effectively_once"];
const REPEATS_MESSAGES: ReplayHazard = {
  reason: "may write a repeated message twice",
  summary: "a crash can repeat messages",
};

/** The delivery guarantee that follows from the declarations of every endpoint and middleware of a route. */
export function inferGuarantee(
  input: ResolvedEndpoint,
  output: ResolvedEndpoint,
  sinks: readonly ReachedSink[],
): InferredGuarantee {
  const guarantee = inferLevel(input, output, sinks);
  const { lossCondition } = input.hints;
  if (lossCondition === undefined || guarantee.level === "at_most_once") return guarantee;

  const { reason, summary = reason } = guarantee;
  return { ...guarantee, reason: `${reason}; ${lossCondition}`, summary: `${summary}; ${lossCondition}` };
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
      ? `the step "${weakening.name}" acknowledges messages before they are delivered`
      : `${mention(input)} cannot redeliver a message after a crash`;
    const setting = input.hints.durableSetting;
    return { level: "at_most_once", reason, ...(setting !== undefined && { remedy: `set ${setting} on the source` }) };
  }
  if (!sink.confirms) return { level: "at_most_once", reason: `${mention(output)} does not confirm writes` };
  const hazard = sinks.map(hazardAt).find(Boolean);
  if (hazard) return { level: "at_least_once", ...hazard };
  const idempotent = sinks.flatMap(({ endpoint }) => describeIdempotence(endpoint) ?? []);
  if (idempotent.length === 0) return { level: "at_least_once", ...notIdempotent(output) };

  const replacing = sinks.find(({ endpoint }) => replacesRecords(endpoint))?.endpoint;
  if (replacing && sourceOrder(source) === "none") {
    const reordering = `${mention(input)} is unordered, so an old message can replace a newer one in ${mention(replacing)}`;
    return {
      level: "at_least_once",
      reason: reordering,
      remedy: "use a source that preserves ordering, such as a FIFO queue",
    };
  }

  const condition = replacing && readerCondition(input);
  const join = (texts: string[]) =>
    [...new Set(texts)].join(", and ") + (condition ? `, provided that ${condition}` : "");
  return {
    level: "effectively_once",
    reason: join(idempotent.map(({ reason }) => reason)),
    summary: join(idempotent.map(({ summary }) => summary)),
  };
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
  const subject = mention(endpoint);
  if (parts.includes("generated")) {
    const reason = `${subject} uses a generated value, which differs on a replay`;
    return { reason, remedy: "replace ${gen:…} with a value of the message" };
  }
  if (parts.includes("metadata:mqb.id") && !flow.hasIdentity) {
    const reason = `${subject} is keyed by mqb.id, which no step of this route sets`;
    return {
      reason,
      remedy: 'add id: "${payload:order_id}" to the steps, or id: "${metadata:mqb.id}" if senders set it',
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

function notIdempotent(endpoint: ResolvedEndpoint): ReplayHazard {
  const { hazard = REPEATS_MESSAGES } = endpoint.output!;
  return { ...hazard, reason: `${mention(endpoint)} ${hazard.reason}` };
}

function describeIdempotence(endpoint: ResolvedEndpoint): { reason: string; summary: string } | undefined {
  const { idempotent } = endpoint.output!;
  if (!idempotent) return undefined;

  const parts = idempotent.key.map(describePart).join(", ");
  const key = parts === "" ? "its content" : `the key ${parts}`;
  const condition = idempotent.verifies === undefined ? "" : ` (startup verifies that ${idempotent.verifies})`;
  return {
    reason: `${mention(endpoint)} recognizes a repeated message by ${key}${condition}`,
    summary: parts === "" ? "a repeat is recognized by its content" : `key ${parts}`,
  };
}

/** Names a payload field as the option `key` does. Metadata keeps its prefix, as in `metadata:tenant`. */
function describePart(part: MessagePart): string {
  if (part === "id") return "message id";
  if (part === "position") return "source position";
  return part.replace(/^payload:/, "");
}

/** The reason for a guarantee, followed by the remedy if there is one. */
export function describeGuarantee({ reason, remedy }: InferredGuarantee): string {
  return remedy === undefined ? reason : `${reason}; ${remedy}`;
}

export function isWeaker(inferred: Guarantee, required: Guarantee): boolean {
  return ORDER.indexOf(inferred) < ORDER.indexOf(required);
}
