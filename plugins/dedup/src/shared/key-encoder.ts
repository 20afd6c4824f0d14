import { createHash } from "node:crypto";
import { asBuffer, type MessageBatch } from "@mqb/sdk";
import { KeyKind } from "../key/hash.ts";
import { KeyReader } from "../key/reader.ts";
import type { Env, KeyConfig } from "../key/template.ts";

/** The width of mq-bridge's key column. */
const MAX_LENGTH = 255;

/** Computes keys in mq-bridge's database format: the key's bytes in hex. */
export class KeyEncoder {
  /** How many messages of the last batch lacked a value and used their id. */
  keyless = 0;
  private readonly reader: KeyReader;
  private last = "";

  constructor(key: KeyConfig | undefined, env: Env) {
    const hash = (bytes: Uint8Array, start: number, end: number, keyKind: number): void => {
      this.last = textOf(asBuffer(bytes).subarray(start, end), keyKind);
    };
    this.reader = new KeyReader(key, { hash }, env);
  }

  encode(batch: MessageBatch): string[] {
    this.keyless = 0;
    this.reader.begin(batch);
    return Array.from({ length: batch.length }, (_, at) => {
      if (!this.reader.read(at)) this.keyless++;
      return this.last;
    });
  }
}

function textOf(bytes: Buffer, keyKind: number): string {
  if (keyKind === KeyKind.id) return bytes.toString("latin1").replaceAll("-", "");
  // The prefixes are not hex, so these cannot collide with other keys.
  if (keyKind === KeyKind.list) return `list:${hashOf(bytes)}`;
  return 2 * bytes.length <= MAX_LENGTH ? bytes.toString("hex") : `long:${hashOf(bytes)}`;
}

function hashOf(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
