import { defineMiddleware, inputStage, type OpenContext, outputStage, type Stage, sessionKey } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { type EncryptionSettings, encryptionSchema } from "./config.ts";
import { errors } from "./errors.ts";
import { checkKeys, openKeyring } from "./keys/keyring.ts";
import { Opener } from "./opener.ts";
import { Sealer } from "./sealer.ts";

/** The ids of the keys that have decrypted a message. */
const VERIFIED_KEYS = sessionKey<Set<string>>("verified keys");

export const encryption = defineMiddleware({
  description: "Encrypts each payload on an output, and decrypts it on an input; metadata stays readable",
  schema: encryptionSchema,
  readOnly: true,
  // Each encryption uses a random nonce.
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
