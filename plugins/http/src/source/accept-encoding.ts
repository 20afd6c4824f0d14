import type { CodecName } from "@mqb/codecs";

/** The supported response encodings, in order of preference. */
const SUPPORTED: readonly CodecName[] = ["gzip", "zstd", "lz4"];

/** Selects an encoding from `Accept-Encoding`; `undefined` means identity. */
export function negotiateEncoding(header: string | string[] | undefined): CodecName | undefined {
  if (header === undefined) return undefined;
  const weights = new Map<string, number>();
  for (const part of String(header).split(",")) {
    const [name = "", ...parameters] = part.split(";").map((text) => text.trim().toLowerCase());
    const quality = parameters.find((parameter) => parameter.startsWith("q="));
    const weight = quality === undefined ? 1 : Number(quality.slice(2));
    if (name !== "" && weight >= 0) weights.set(name === "x-gzip" ? "gzip" : name, weight);
  }
  let best: CodecName | undefined;
  let bestWeight = 0;
  for (const codec of SUPPORTED) {
    const weight = weights.get(codec) ?? (codec === "gzip" ? (weights.get("*") ?? 0) : 0);
    if (weight > bestWeight) [best, bestWeight] = [codec, weight];
  }
  return bestWeight >= (weights.get("identity") ?? 0) ? best : undefined;
}
