import { errors as commonErrors, defineErrors, errorRow, type MqbError, type MqbErrorOptions } from "@mqb/sdk";

type None = Record<string, never>;

/** The errors of this package. */
export const errors = defineErrors("MQB_DEDUP", {
  KEY_AMBIGUOUS: errorRow<{ key: string; list: string }>({
    kind: "config",
    message: (p) => `different values can give the same key: the parts of "${p.key}" are concatenated`,
    hint: (p) => `write key: ${p.list} to compare the values one by one`,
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

export function invalidConfig(reason: string, options?: MqbErrorOptions): MqbError {
  return commonErrors.INVALID_CONFIG({ target: "deduplication", reason }, options);
}

export function invalidStore(url: string, reason: string): MqbError {
  return commonErrors.INVALID_URL({ target: `the deduplication store "${url}"`, reason });
}

export function notAFolder(path: string, options: MqbErrorOptions): MqbError {
  const hint = "name a folder, or move the file away";
  return invalidConfig(`${path} is a file; deduplication keeps its keys in a folder`, { ...options, hint });
}

export function folderUnavailable(
  path: string,
  action: "read" | "stored" | "repaired",
  options: MqbErrorOptions,
): MqbError {
  const reason = `the keys in ${path} cannot be ${action}`;
  return commonErrors.UNAVAILABLE({ target: "the deduplication store", reason }, options);
}
