import { encryptionConfig } from "@mqb/formats";
import { defineMiddleware, inputStage, type OpenContext, outputStage, type Stage, sessionKey } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "./errors.ts";
import { checkKeys, openKeyring } from "./keyring.ts";
import { Opener, Sealer } from "./payloads.ts";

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

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly encryption: EncryptionConfig;
  }
}

/** The ids of the keys that have decrypted a message. */
const VERIFIED_KEYS = sessionKey<Set<string>>("verified keys");

export const encryption = defineMiddleware({
  description: "Encrypts each payload for a target, and decrypts it from a source; metadata stays readable",
  schema: encryptionSchema,
  readOnly: true,
  // Each encryption uses a random nonce.
  commands: { role: "codec" },
  effects: (_, { side }) => ({ writes: { payload: [side === "input" ? "payload" : "generated"] } }),
  unsafeBufferReuse: true,
  outputCapabilities: (inner) => ({ ...inner, encodesPayloads: true }),
  input: inputStage(decrypt),
  output: outputStage(encrypt),
  check: (settings) => checkKeys(settings),
});

function encrypt(settings: EncryptionSettings, { baseDir }: OpenContext): Stage {
  const sealer = new Sealer(openKeyring(settings, baseDir), settings.authenticate_metadata ?? []);
  return { process: (batch) => ({ batch: sealer.seal(batch) }) };
}

/**
 * Without `on_error`, damaged messages follow the route's policy, and those that a wrong or missing key may have failed stay
 * at the source.
 */
function decrypt(settings: EncryptionSettings, { baseDir, session }: OpenContext): Stage {
  const verified = session.ensure(VERIFIED_KEYS, () => new Set());
  const opener = new Opener(openKeyring(settings, baseDir), settings.authenticate_metadata ?? [], verified);
  const onError = settings.on_error ?? undefined;
  return {
    process(received) {
      const { batch, kept, failures, mismatch } = opener.open(received);
      const rejected = failures.map(({ index, error }) => ({ index, error, onError }));
      if (!mismatch || onError) return { batch, origins: kept, rejected };
      const blocked = { index: mismatch.index, error: errors.KEY_MISMATCH({}, { cause: mismatch.error }) };
      return { batch, origins: kept, rejected, blocked };
    },
  };
}
