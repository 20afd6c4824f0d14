import { field } from "@mqb/sdk";
import * as z from "zod";
import { withShorthand } from "../shorthand.ts";

const staticObject = z.strictObject({
  body: z.string().meta({
    description:
      "The payload: a template with tokens such as `${message:id}`, `${payload:a.b}`, `${metadata:k}`, `${gen:counter}`, `${env:VAR}`.",
    examples: ["OK", '{"id":"${message:id}"}'],
    "x-mqb-template": true,
  }),
  raw: field(z.boolean(), false, {
    description: "Output: send the body as it is. Without it the body is encoded as a JSON string.",
  }),
  metadata: field(
    z.record(z.string(), z.string()),
    {},
    {
      description:
        "Metadata of each message. If `content-type` contains `json`, tokens in a raw body are JSON-escaped.",
      examples: [{ "content-type": "application/json" }],
    },
  ),
});

export const staticSchema = withShorthand(staticObject, "body", "the body alone");

/** Static endpoint configuration: a body, or an object with options. */
export type StaticConfig = string | z.input<typeof staticObject>;
export type StaticSettings = z.output<typeof staticObject>;
