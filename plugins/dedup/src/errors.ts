import { errors as commonErrors, defineErrors, errorRow, type MqbError } from "@mqb/sdk";

type None = Record<string, never>;

/** The errors of this package. */
export const errors = defineErrors("MQB_DEDUP", {
  NO_STORE: errorRow<None>({
    kind: "config",
    message: () => "deduplication requires store or sled_path",
    hint: "write store: memory:// or store: file:///var/lib/mqb/dedup",
  }),
  TWO_STORES: errorRow<None>({
    kind: "config",
    message: () => "store and sled_path cannot be combined",
    hint: "keep one of them",
  }),
  STORE_URL: errorRow<{ url: string; reason: string }>({
    kind: "config",
    message: (p) => `the store "${p.url}" cannot be used: ${p.reason}`,
  }),
  KEY: errorRow<{ key: string; reason: string }>({
    kind: "config",
    message: (p) => `the key "${p.key}" cannot tell messages apart: ${p.reason}`,
    hint: "use values of the message, such as ${payload:order_id} or ${metadata:mqb.id}",
  }),
  KEY_AMBIGUOUS: errorRow<{ key: string; list: string }>({
    kind: "config",
    message: (p) => `different values can give the same key: the parts of "${p.key}" are concatenated`,
    hint: (p) => `write key: ${p.list} to compare the values one by one`,
  }),
  NOT_A_FOLDER: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} is a file; deduplication keeps its keys in a folder`,
    hint: "name a folder, or move the file away",
  }),
  FOREIGN: errorRow<{ path: string; found: string }>({
    kind: "config",
    message: (p) => `the folder ${p.path} holds something else: ${p.found}`,
    hint: (p) =>
      /^(db|conf|blobs)$/.test(p.found)
        ? "that is a sled database of mq-bridge, which cannot be imported: use a new folder; messages that it recorded can be delivered once more"
        : "use a dedicated folder",
  }),
  LOCKED: errorRow<{ path: string; holder: string }>({
    kind: "config",
    message: (p) => `the keys in ${p.path} are in use by ${p.holder}`,
    hint: "two processes cannot share a folder; give each its own",
  }),
  VERSION: errorRow<{ file: string; version: number }>({
    kind: "config",
    message: (p) => `${p.file} has version ${p.version} of the format, which this version of mqb does not know`,
    hint: "it was written by a newer mqb, or on a machine with another byte order",
  }),
  SEED_MISMATCH: errorRow<{ file: string; path: string }>({
    kind: "config",
    message: (p) => `${p.file} does not belong to the other files in ${p.path}: files of different stores were mixed`,
    hint: "keep the files of one folder, and move the others away",
  }),
  IO: errorRow<{ path: string; action: string }>({
    kind: "connection",
    message: (p) => `the keys in ${p.path} cannot be ${p.action}`,
  }),
  REPLAY_STORE: errorRow<None>({
    kind: "config",
    message: () => "replay_response needs a store that keeps replies, and a database table keeps only keys",
    hint: "use a memory: or file: store",
  }),
  FIRST_FAILED: errorRow<None>({
    kind: "retryable",
    message: () => "another message with the same key was in flight and failed",
  }),
});

export function closedError(): MqbError {
  return commonErrors.CLOSED({ target: "the source", reason: "messages in flight will be redelivered" });
}

export function storeUnavailable(cause: unknown): MqbError {
  return commonErrors.UNAVAILABLE(
    { target: "the deduplication store", reason: "the received messages are nacked" },
    { cause },
  );
}
