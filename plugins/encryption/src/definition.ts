import { defineMiddleware, type OpenContext, wrapPublisher } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { encryptionSchema } from "./config.ts";
import { decryptReceived } from "./consumer.ts";
import { checkKeys, openKeyring } from "./keys/keyring.ts";
import { Opener } from "./opener.ts";
import { Sealer } from "./sealer.ts";

export const encryption = defineMiddleware({
  description: "Encrypts each payload on an output, and decrypts it on an input; metadata stays readable",
  schema: encryptionSchema,
  readOnly: true,
  // Each encryption uses a random nonce.
  effects: (_, { side }) => ({ writes: { payload: [side === "input" ? "payload" : "generated"] } }),
  unsafeBufferReuse: true,
  outputCapabilities: (inner) => ({ ...inner, encodesPayloads: true }),
  input(inner, settings, context) {
    const keyring = openKeyring(settings, context.baseDir);
    const opener = new Opener(keyring, settings.authenticate_metadata ?? [], verifiedKeys(context));
    return decryptReceived(inner, opener, settings.on_error ?? undefined, context);
  },
  output(inner, settings, context) {
    const sealer = new Sealer(openKeyring(settings, context.baseDir), settings.authenticate_metadata ?? []);
    return wrapPublisher(inner, {
      // The sink receives a different batch.
      unsafePrepareSend: () => {},
      send: async (batch, signal) => inner.send(sealer.seal(batch), signal),
    });
  },
  check: (settings) => checkKeys(settings),
});

/** The ids of the keys that have decrypted a message. They survive reconnects. */
function verifiedKeys({ session }: OpenContext): Set<string> {
  if (!session.has("verifiedKeys")) session.set("verifiedKeys", new Set());
  return session.get("verifiedKeys") as Set<string>;
}
