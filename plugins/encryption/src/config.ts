import { encryptionConfig } from "@mqb/formats";
import * as z from "zod";

const { cipher, key_id, key, decrypt_keys } = encryptionConfig.shape;

/** The options of the `encryption` middleware. */
export const encryptionSchema = z
  .strictObject({
    cipher,
    key_id,
    key,
    decrypt_keys,
    authenticate_metadata: z
      .array(z.string().min(1))
      .nullish()
      .meta({
        default: [],
        description:
          "Metadata keys that are bound to the payload, in this order; they stay readable. A payload whose metadata was changed is not decrypted. Both sides need the same list.",
        examples: [["tenant", "mqb.id"]],
      }),
    on_error: z.enum(["drop", "fail"]).nullish().meta({
      "x-mqb-side": "input",
      description:
        "Input: what happens to a payload that cannot be decrypted. `drop` logs, counts and acknowledges it; `fail` stops the route without acknowledging it. If unset, damaged payloads follow the route's `on_error`, but those that a wrong or missing key may explain stay at the source while the route retries.",
    }),
  })
  .meta({
    "x-mqb-disables": { compression: "ciphertext does not compress" },
    "x-mqb-order": [
      {
        side: "output",
        others: ["compression"],
        handles: "after",
        consequence: "ciphertext does not compress",
        level: "note",
      },
    ],
  });

/** The options before defaults are applied. */
export type EncryptionConfig = z.input<typeof encryptionSchema>;
export type EncryptionSettings = z.output<typeof encryptionSchema>;

declare module "@mqb/sdk" {
  interface MiddlewareConfigs {
    readonly encryption: EncryptionConfig;
  }
}
