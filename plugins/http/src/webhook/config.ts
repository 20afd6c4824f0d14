import * as z from "zod";
import { standardKey } from "./schemes.ts";

const secret = z.string().min(1, { error: "expected a secret" }).meta({ secret: true });

/** An empty key would let anyone sign. */
function hasKeys({
  scheme,
  secret: secrets,
}: {
  readonly scheme: string;
  readonly secret: string | string[];
}): boolean {
  return scheme !== "standard" || [secrets].flat().every((value) => standardKey(value).length > 0);
}

export const signatureSchema = z
  .strictObject({
    scheme: z.enum(["github", "stripe", "standard"]).meta({
      description:
        "The signature format: `github` = X-Hub-Signature-256 over the body, `stripe` = Stripe-Signature over time and body, `standard` = webhook-signature over id, time and body (standardwebhooks.com).",
    }),
    secret: z.union([secret, z.array(secret).min(1)]).meta({
      description:
        "The shared secret. For rotation, give a list: any of its secrets verifies, and the first one signs.",
    }),
    header: z
      .string()
      .regex(/^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/, { error: "expected the name of a header" })
      .nullish()
      .meta({ description: "Overrides the scheme's signature header." }),
    tolerance_ms: z.int().min(1).nullish().meta({
      default: 300_000,
      description: "Maximum difference between the signed timestamp and the current time. `github` has no timestamp.",
    }),
  })
  .refine(hasKeys, { path: ["secret"], error: "expected base64 after whsec_" });

export type SignatureConfig = z.output<typeof signatureSchema>;
