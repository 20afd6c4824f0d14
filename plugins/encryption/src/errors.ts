import { errors as commonErrors, defineErrors, errorRow, type MqbError, type MqbErrorOptions } from "@mqb/sdk";

interface EnvelopeParams {
  /** The subject of the error: `the payload`, or a frame with its file and offset. */
  readonly subject: string;
}

/** These errors never contain keys or plaintext. */
export const errors = defineErrors("MQB_ENCRYPTION", {
  NOT_SEALED: errorRow<EnvelopeParams>({
    kind: "permanent",
    message: (p) => `${p.subject} is not a complete encryption envelope: it is truncated or not encrypted`,
    hint: "check that the reader's middlewares match the writer's",
  }),
  UNKNOWN_KEY: errorRow<EnvelopeParams & { id: string | undefined }>({
    kind: "permanent",
    message: (p) =>
      `${p.subject} was encrypted with a key whose id is ${p.id === undefined ? "not printable" : `"${p.id}"`}, and no such key is configured`,
    hint: "list it in decrypt_keys under that id",
  }),
  METADATA_BOUND: errorRow<EnvelopeParams>({
    kind: "permanent",
    message: (p) => `${p.subject} is bound to metadata, but no authenticate_metadata is set here`,
    hint: "set the same authenticate_metadata as the writer",
  }),
  METADATA_NOT_BOUND: errorRow<EnvelopeParams>({
    kind: "permanent",
    message: (p) => `${p.subject} is not bound to metadata, but authenticate_metadata is set here`,
    hint: "read older messages with a separate route without authenticate_metadata",
  }),
  NOT_AUTHENTIC: errorRow<EnvelopeParams & { metadata: boolean }>({
    kind: "permanent",
    message: (p) =>
      `${p.subject} failed authentication: the key is wrong, or the data${p.metadata ? " or the metadata in authenticate_metadata" : ""} was modified`,
  }),
  KEY_MISMATCH: errorRow<Record<string, never>>({
    kind: "connection",
    message: () => "a message cannot be decrypted with the configured keys and stays at the source",
    hint: "check key, key_id, decrypt_keys and authenticate_metadata of the encryption step",
  }),
  FRAME_TRUNCATED: errorRow<{ source: string; offset: number; missing: number }>({
    kind: "permanent",
    message: (p) => `${p.source}, byte ${p.offset}: the encrypted frame is missing its last ${p.missing} bytes`,
    hint: "the file is truncated; the preceding records were delivered",
  }),
  FRAME_LENGTH: errorRow<{ source: string; offset: number; limit: number }>({
    kind: "permanent",
    message: (p) => `${p.source}, byte ${p.offset}: not an encrypted frame, or its length exceeds ${p.limit} bytes`,
    hint: "check that the file is encrypted and that no other program writes to it",
  }),
});

export function invalidConfig(reason: string, options?: MqbErrorOptions): MqbError {
  return commonErrors.INVALID_CONFIG({ target: "encryption", reason }, options);
}
