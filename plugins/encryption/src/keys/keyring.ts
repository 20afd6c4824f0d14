import type { Diagnostic } from "@mqb/sdk";
import { isMqbError } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { type CipherName, Key } from "./key.ts";
import { readKey } from "./key-text.ts";

/** Key options shared by payload and file encryption. */
export interface KeySettings {
  readonly cipher: CipherName;
  readonly key_id: string;
  readonly key: string;
  readonly decrypt_keys?: Readonly<Record<string, string>> | null | undefined;
}

/** The encryption key and all decryption keys. */
export interface Keyring {
  readonly cipher: CipherName;
  readonly primary: Key;
  /** Includes `primary`. */
  readonly all: readonly Key[];
}

/**
 * Loads all keys, including those from the environment and files. Call once per open.
 * @throws A `config` error.
 */
export function openKeyring(settings: KeySettings, baseDir: string): Keyring {
  const key = (field: string, id: string, text: string): Key =>
    new Key(checkId(field, id), readKey(field, text, baseDir)!);
  const primary = key("key", settings.key_id, settings.key);
  const others = Object.entries(settings.decrypt_keys ?? {})
    .filter(([id]) => id !== settings.key_id)
    .map(([id, text]) => key(`decrypt_keys.${id}`, id, text));
  return { cipher: settings.cipher, primary, all: [primary, ...others] };
}

/** Validates the keys. Key files are not read, because they may exist only on the deployment machine. */
export function checkKeys(settings: KeySettings): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const attempt = (path: readonly string[], run: () => void): void => {
    try {
      run();
    } catch (error) {
      if (!isMqbError(error)) throw error;
      const { code, message, hint } = error;
      diagnostics.push({ level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) });
    }
  };
  attempt(["key_id"], () => checkId("key_id", settings.key_id));
  let primary: Buffer | undefined;
  attempt(["key"], () => {
    primary = readKey("key", settings.key, undefined);
  });
  for (const [id, text] of Object.entries(settings.decrypt_keys ?? {})) {
    const field = `decrypt_keys.${id}`;
    attempt(["decrypt_keys", id], () => {
      checkId(field, id);
      const bytes = readKey(field, text, undefined);
      if (id !== settings.key_id || !primary || !bytes || bytes.equals(primary)) return;
      const { code, message, hint } = errors.KEY_SHADOWED({ field, id });
      diagnostics.push({ level: "warning", path: ["decrypt_keys", id], code, message, ...(hint ? { hint } : {}) });
    });
  }
  return diagnostics;
}

function checkId(field: string, id: string): string {
  const bytes = Buffer.byteLength(id);
  if (bytes < 1 || bytes > 255) throw errors.KEY_ID({ field, bytes });
  return id;
}
