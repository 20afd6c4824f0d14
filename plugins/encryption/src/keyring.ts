import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type Diagnostic, Diagnostics } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { decodeText } from "@mqb/sdk/unstable";
import { aes256Gcm, type Cipher, xchacha } from "./cipher.ts";
import { invalidConfig } from "./errors.ts";

export type CipherName = "xchacha20poly1305" | "aes256gcm";

/** A named key. Its bytes are private, so inspecting or logging it reveals nothing. */
export class Key {
  readonly id: string;
  readonly idBytes: Buffer;
  readonly #bytes: Buffer;
  readonly #ciphers: Partial<Record<CipherName, Cipher>> = {};

  constructor(id: string, bytes: Buffer) {
    this.id = id;
    this.idBytes = Buffer.from(id);
    this.#bytes = bytes;
  }

  cipher(name: CipherName): Cipher {
    return (this.#ciphers[name] ??= name === "aes256gcm" ? aes256Gcm(this.#bytes) : xchacha(this.#bytes));
  }
}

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
  const report = new Diagnostics();
  report.attempt(["key_id"], () => checkId("key_id", settings.key_id));
  let primary: Buffer | undefined;
  report.attempt(["key"], () => {
    primary = readKey("key", settings.key, undefined);
  });
  for (const [id, text] of Object.entries(settings.decrypt_keys ?? {})) {
    const field = `decrypt_keys.${id}`;
    report.attempt(["decrypt_keys", id], () => {
      checkId(field, id);
      const bytes = readKey(field, text, undefined);
      if (id !== settings.key_id || !primary || !bytes || bytes.equals(primary)) return;
      report.all.push({
        level: "warning",
        path: ["decrypt_keys", id],
        code: "MQB_CONFIG_NO_EFFECT",
        message: `${field} is never used: "${id}" is also the key_id of a different key`,
        hint: "give the new key another key_id, and list the old one in decrypt_keys under its previous id",
      });
    });
  }
  return report.all;
}

function checkId(field: string, id: string): string {
  const bytes = Buffer.byteLength(id);
  if (bytes < 1 || bytes > 255) throw invalidConfig(`${field} has ${bytes} bytes; a key id must have 1 to 255`);
  return id;
}

const KEY_BYTES = 32;

const KEY_REFERENCE = /^\$\{(env|file):([^}]+)\}$/;

/**
 * Resolves base64, `${env:NAME}` or `${file:path}` to a 32-byte key. A file may also contain the raw bytes. Without
 * `baseDir`, returns undefined for a file.
 * @throws A `config` error that names `field`.
 */
function readKey(field: string, text: string, baseDir: string | undefined): Buffer | undefined {
  const [, from, name] = KEY_REFERENCE.exec(text.trim()) ?? [];
  if (from === "env") {
    const value = process.env[name!];
    if (value === undefined || value === "")
      throw invalidConfig(`${field} is read from the environment variable ${name!}, which is not set`);
    return decodeKey(field, value);
  }
  if (from === undefined) return decodeKey(field, text);
  if (baseDir === undefined) return undefined;
  let bytes: Buffer;
  try {
    bytes = readFileSync(resolve(baseDir, name!));
  } catch (cause) {
    throw invalidConfig(`${field} is read from the file ${name!}, which cannot be read`, {
      cause,
      hint: "a relative path starts at the working directory",
    });
  }
  if (bytes.length === KEY_BYTES) return bytes;

  let base64: string;
  try {
    base64 = decodeText(bytes);
  } catch {
    throw invalidConfig(`${field} is read from the file ${name!}, which is neither 32 bytes nor UTF-8 text`, {
      hint: "save the key as base64 in a UTF-8 file",
    });
  }
  return decodeKey(field, base64);
}

function decodeKey(field: string, text: string): Buffer {
  const bytes = readBase64(text.trim());
  if (!bytes?.length)
    throw invalidConfig(`${field} is not base64 of 32 bytes`, {
      hint: "generate a key with openssl rand -base64 32; load it with ${env:NAME} or ${file:path}",
    });
  if (bytes.length !== KEY_BYTES)
    throw invalidConfig(`${field} holds ${bytes.length} bytes in base64; a key has 32 bytes`, {
      hint: "generate a key with openssl rand -base64 32",
    });
  return bytes;
}
