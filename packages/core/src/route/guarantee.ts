import type { ResolvedEndpoint } from "../config/resolve.ts";
import type { Guarantee } from "../contract/config-types.ts";

export interface InferredGuarantee {
  readonly level: Guarantee;
  /** An explanation that names the limiting endpoint. */
  readonly reason: string;
}

const ORDER: readonly Guarantee[] = ["at_most_once", "at_least_once", "effectively_once"];

/** The delivery guarantee that follows from the declared capabilities of both sides. */
export function inferGuarantee(input: ResolvedEndpoint, output: ResolvedEndpoint): InferredGuarantee {
  const [source, sink] = [input.input!, output.output!];
  if (source.redelivery !== "durable") {
    // The first entry is the outermost, so the first one above a durable layer is the one that weakens it.
    const weakening = input.middlewares.find(({ below }) => "redelivery" in below && below.redelivery === "durable");
    const reason = weakening
      ? `the middleware "${weakening.name}" acknowledges messages before they are delivered`
      : `the input "${input.type}" cannot redeliver a message after a crash`;
    return { level: "at_most_once", reason };
  }
  if (!sink.confirms) return { level: "at_most_once", reason: `the output "${output.type}" does not confirm writes` };
  // A sink that deduplicates by position does not benefit from stable ids.
  const repeats = source.positions === "replayable" || (source.stableIds && sink.requiresPositions === undefined);
  if (sink.idempotent && repeats) {
    const reason = `the input "${input.type}" has stable ids or positions and the output "${output.type}" is idempotent`;
    return { level: "effectively_once", reason };
  }
  const missing = sink.idempotent
    ? `the input "${input.type}" has no stable ids or positions`
    : `the output "${output.type}" may write a repeated message twice`;
  return { level: "at_least_once", reason: missing };
}

export function isWeaker(inferred: Guarantee, required: Guarantee): boolean {
  return ORDER.indexOf(inferred) < ORDER.indexOf(required);
}
