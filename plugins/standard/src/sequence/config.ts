import type { EndpointConfig } from "@mqb/sdk";
import * as z from "zod";

export const sequenceSchema = z
  .strictObject({
    endpoints: z
      .array(
        z
          .unknown()
          .refine((value) => value !== undefined && value !== null, { error: "expected an endpoint" })
          .meta({
            description: "A phase: an input with its own middlewares.",
            examples: [{ file: { path: "history.jsonl" } }],
            "x-mqb-endpoint": "input",
          }),
        { error: "expected a list of endpoints" },
      )
      .min(1, { error: "expected at least one endpoint" })
      .meta({ description: "The inputs, in the order in which they are read." }),
    cursor_id: z
      .string()
      .min(1)
      .nullish()
      .meta({ description: "Name under which the current phase is stored.", examples: ["orders_backfill"] }),
    checkpoint_store: z
      .string()
      .min(1)
      .nullish()
      .meta({
        description: "URL or path of the state store for the current phase.",
        examples: ["file:///var/lib/mqb/orders-phase.json"],
        "x-mqb-store": true,
      }),
  })
  .meta({ description: "several inputs, one after another" });

export type SequenceSettings = z.output<typeof sequenceSchema>;

export interface SequenceConfig {
  /** The inputs, in the order in which they are read. */
  readonly endpoints: readonly EndpointConfig<"input">[];
  /** Name under which the current phase is stored. */
  readonly cursor_id?: string | null;
  /** URL or path of the state store for the current phase. */
  readonly checkpoint_store?: string | null;
}

/** Returns the endpoint type of each phase, as stored in the marker. */
export function kindsOf({ endpoints }: SequenceSettings): readonly string[] {
  return endpoints.map((endpoint) => {
    const [key = "", config] = Object.entries(endpoint as object).find(([name]) => name !== "middlewares") ?? [];
    return key === "custom" ? String((config as { readonly name?: unknown } | null)?.name) : key;
  });
}
