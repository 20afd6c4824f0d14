import type { FieldMeta, OutputCapabilities, ProbeResult, ResolvedChild } from "@mqb/sdk";
import * as z from "zod";

/** Schema of a nested output endpoint; null selects the `null` endpoint. */
export function outputField(meta: FieldMeta) {
  return z
    .unknown()
    .refine((value) => value !== undefined, { error: "expected an endpoint" })
    .meta({ ...meta, "x-mqb-endpoint": "output" });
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
    ...(requiresPositions === undefined ? {} : { requiresPositions }),
  };
}

/** Probe for composite endpoints, whose children are probed separately. */
export async function probeComposite(): Promise<readonly ProbeResult[]> {
  return [{ check: "reachable", ok: true, detail: "its endpoints are probed separately" }];
}
