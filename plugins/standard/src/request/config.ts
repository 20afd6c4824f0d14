import type { EndpointConfig } from "@mqb/sdk";
import * as z from "zod";
import { outputField } from "../structural/definition.ts";

export const requestSchema = z.strictObject({
  to: outputField({
    description: "The endpoint that receives each message as a request and replies.",
    examples: [{ http: { url: "https://api.example.com/score" } }],
  }),
  forward_to: outputField({
    description:
      "The endpoint that receives each reply, or the original message if its request failed. `null` discards replies and failures; `response` replies to the sender.",
    examples: [{ file: { path: "answers.jsonl" } }, null],
  }),
});

export interface RequestConfig {
  readonly to: EndpointConfig<"output"> | null;
  readonly forward_to: EndpointConfig<"output"> | null;
}

export type RequestSettings = z.output<typeof requestSchema>;
