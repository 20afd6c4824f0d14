import type { Decompressor } from "@mqb/codecs";
import type { CheckContext, Diagnostic, OpenContext } from "@mqb/core/plugin";
import type * as z from "zod";
import type { encryptionConfig } from "./config.ts";
import { formatErrors } from "./errors.ts";

/** A validated `encryption` block. */
export type EncryptionSettings = z.output<typeof encryptionConfig>;

/** Encryption for files and objects. A plugin provides it as the `atRest` service. */
export interface AtRestEncryption {
  /** Validates a block and returns problems with paths relative to it. Reads the environment, but no files. */
  check(settings: EncryptionSettings): readonly Diagnostic[];
  /**
   * Loads the keys, resolving relative paths against `baseDir`.
   * @throws A `config` error if a key cannot be loaded.
   */
  open(settings: EncryptionSettings, baseDir: string): AtRestCipher;
}

/** The keys of one opened endpoint. */
export interface AtRestCipher {
  /** Encrypts the bytes of one write as one frame. */
  seal(bytes: Uint8Array): Buffer;
  /** Decrypts a sequence of frames. Errors are `permanent` and name `source`. */
  unseal(source: string): Decompressor;
}

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly atRest: AtRestEncryption;
  }
}

/** Validates an `encryption` block, including that a plugin provides encryption. Paths are relative to the endpoint. */
export function checkEncryption(
  settings: EncryptionSettings,
  context: Pick<CheckContext, "service">,
): readonly Diagnostic[] {
  const service = context.service("atRest");
  if (service) return service.check(settings).map((item) => ({ ...item, path: ["encryption", ...item.path] }));
  const { code, message, hint } = formatErrors.NO_ENCRYPTION({});
  return [{ level: "error", path: ["encryption"], code, message, ...(hint === undefined ? {} : { hint }) }];
}

/**
 * Loads the cipher for an `encryption` block, if there is one.
 * @throws A `config` error if a key cannot be loaded.
 */
export function openEncryption(
  settings: EncryptionSettings | null | undefined,
  { service, baseDir }: Pick<OpenContext, "service" | "baseDir">,
): AtRestCipher | undefined {
  if (settings == null) return undefined;
  const found = service("atRest");
  if (!found) throw formatErrors.NO_ENCRYPTION({});
  return found.open(settings, baseDir);
}

/** The number of leading bytes that `sniffCodec` and `looksSealed` need. */
export const SNIFF_BYTES = 64;

/** Whether a file starts like an encrypted frame: a plausible 8-byte length, version, cipher and a printable key ID. */
export function looksSealed(head: Uint8Array, fileSize: number): boolean {
  if (head.length < 12) return false;
  const view = Buffer.from(head.buffer, head.byteOffset, head.length);
  if (view.readUInt32BE(0) !== 0) return false;
  const length = view.readUInt32BE(4);
  const [version, cipher, keyIdLength] = [view[8]!, view[9]!, view[10]!];
  if ((version !== 1 && version !== 2) || cipher > 1 || keyIdLength === 0) return false;
  const nonce = cipher === 0 ? 24 : 12;
  if (length < 3 + keyIdLength + nonce + 16 || length + 8 > fileSize) return false;
  return view.subarray(11, 11 + keyIdLength).every((byte) => byte >= 32 && byte < 127);
}
