import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import { slabOf } from "@mqb/testkit";
import { type EncryptionConfig, encryptionSchema } from "../src/definition.ts";
import { type Keyring, openKeyring } from "../src/keyring.ts";
import { type Opened, Opener, Sealer } from "../src/payloads.ts";

export const KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
export const OTHER_KEY = "ICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8=";
export const CIPHERS = ["xchacha20poly1305", "aes256gcm"] as const;

export type Options = Partial<EncryptionConfig>;

export function keyring(options: Options = {}): Keyring {
  return openKeyring(encryptionSchema.parse({ key: KEY, ...options }), "/");
}

export function sealer(options: Options = {}): Sealer {
  return new Sealer(keyring(options), options.authenticate_metadata ?? []);
}

export function opener(options: Options = {}): Opener {
  return new Opener(keyring(options), options.authenticate_metadata ?? []);
}

export function payloads(batch: MessageBatch): Buffer[] {
  return Array.from({ length: batch.length }, (_, index) => Buffer.from(batch.payload(index)));
}

export function texts(batch: MessageBatch): string[] {
  return payloads(batch).map(String);
}

export function listOf(
  contents: readonly (string | Uint8Array)[],
  metadata?: ReadonlyMap<string, string>,
): MessageBatch {
  return batchOf(contents.map((payload) => new Message(payload, metadata)));
}

/** Like the above, in one buffer with line breaks between the payloads. */
export function linesOf(contents: readonly (string | Uint8Array)[]): MessageBatch {
  return slabOf(contents.map((payload) => new Message(payload)));
}

/** One envelope, sealed and opened with these options. */
export function sealOne(
  payload: string | Uint8Array,
  options: Options = {},
  metadata?: ReadonlyMap<string, string>,
): Buffer {
  return payloads(sealer(options).seal(listOf([payload], metadata)))[0]!;
}

export function openOne(envelope: Uint8Array, options: Options = {}, metadata?: ReadonlyMap<string, string>): Opened {
  return opener(options).open(listOf([envelope], metadata));
}
