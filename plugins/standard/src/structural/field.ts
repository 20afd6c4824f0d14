import type { FieldMeta } from "@mqb/sdk";
import * as z from "zod";

/** Schema of a nested output endpoint; null selects the `null` endpoint. */
export function outputField(meta: FieldMeta) {
  return z
    .unknown()
    .refine((value) => value !== undefined, { error: "expected an endpoint" })
    .meta({ ...meta, "x-mqb-endpoint": "output" });
}
