import type { EndpointConfig } from "@mqb/sdk";
import * as z from "zod";
import { outputField } from "../structural/definition.ts";

export const fanoutSchema = z
  .array(
    outputField({
      description: "A leg: an endpoint, with its own middlewares, that receives every message.",
      examples: [{ file: { path: "audit.jsonl" } }],
    }),
    { error: "expected a list of endpoints" },
  )
  .min(1, { error: "expected at least one endpoint" })
  .meta({ description: "The endpoints that receive every message; the first reply wins." });

export type FanoutConfig = readonly (EndpointConfig<"output"> | null)[];
