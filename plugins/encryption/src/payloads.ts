import { asBuffer, batchOf, Message, type MessageBatch, type Metadata } from "@mqb/sdk";
import { mapOldRow, parseRowObject, readBase64 } from "@mqb/sdk/tables";
import { ChangeStep, fieldsFrom, slabBatch, type SlabFields } from "@mqb/sdk/unstable";
import { type Cipher, TAG_BYTES } from "./cipher.ts";
import { BoundMetadata, encodeHeader, type Header, Nonces, nonceBytes, parseHeader } from "./envelope.ts";
import { errors } from "./errors.ts";
import type { Key, Keyring } from "./keyring.ts";

export interface Opened {
  /** The decrypted messages. */
  readonly batch: MessageBatch;
  /** Their indices in the received batch, or `undefined` if all were decrypted. */
  readonly kept: Uint32Array | undefined;
  /** The other messages, in ascending order. */
  readonly failures: readonly { readonly index: number; readonly error: Error }[];
  /** The first failure that the configuration may have caused, so that the message itself may be valid. */
  readonly mismatch: { readonly index: number; readonly error: Error } | undefined;
}

interface Failure {
  readonly index: number;
  readonly error: Error;
  /** Evaluated after the whole batch, because a later message may verify the key. */
  isInvalidMessage(): boolean;
}

const SUBJECT = "the payload";
/** The only field of an encrypted key, because the key of a change event must stay a JSON object. */
const SEALED_KEY = "_mqb_sealed";
const NO_ADDITIONAL_DATA = Buffer.alloc(0);

/** Decrypts the payloads of a batch into one buffer. */
export class Opener {
  private readonly keys: readonly Key[];
  private readonly bound: BoundMetadata | undefined;
  private readonly verified: Set<string>;

  /**
   * @param authenticate The metadata keys that are bound to each payload.
   * @param verified The ids of the keys that have decrypted a message. The opener adds to it.
   */
  constructor(keyring: Keyring, authenticate: readonly string[], verified = new Set<string>()) {
    this.keys = keyring.all;
    this.bound = authenticate.length > 0 ? new BoundMetadata(authenticate) : undefined;
    this.verified = verified;
  }

  open(batch: MessageBatch): Opened {
    const bytes = Buffer.allocUnsafeSlow(batch.byteLength);
    const starts = new Uint32Array(batch.length);
    const ends = new Uint32Array(batch.length);
    const indices = new Uint32Array(batch.length);
    const failures: Failure[] = [];
    let count = 0;
    let at = 0;
    for (let index = 0; index < batch.length; index++) {
      const result = this.openOne(batch, index, bytes, at);
      if (typeof result !== "number") failures.push(result);
      else {
        starts[count] = at;
        ends[count] = at += result;
        indices[count++] = index;
      }
    }
    const kept = failures.length > 0 ? indices.subarray(0, count) : undefined;
    const slab = { bytes: bytes.subarray(0, at), starts: starts.subarray(0, count), ends: ends.subarray(0, count) };
    const mismatch = failures.find((failure) => !failure.isInvalidMessage());
    const openRow = (row: string, metadata: Metadata): string | undefined => {
      const sealed = readBase64(row);
      if (!sealed) return undefined;
      const opened = this.open(batchOf([new Message(sealed, metadata)])).batch;
      return opened.length === 0 ? undefined : asBuffer(opened.payload(0)).toString();
    };
    const fields = withRowCopies(fieldsFrom(batch, kept), this.bound, openRow, (key, metadata) => {
      const sealed = parseRowObject(key)?.get(SEALED_KEY);
      return typeof sealed === "string" ? openRow(sealed, metadata) : key;
    });
    return {
      batch: slabBatch(slab, fields, batch.shared),
      kept,
      failures: failures.map(({ index, error }) => ({ index, error })),
      mismatch,
    };
  }

  /** Writes one payload to `out` at `at` and returns its length. */
  private openOne(batch: MessageBatch, index: number, out: Buffer, at: number): number | Failure {
    const { bound, verified } = this;
    const envelope = batch.payload(index);
    const header = parseHeader(envelope, 0, envelope.length);
    if (!header) return failure(index, errors.NOT_SEALED({ subject: SUBJECT }), () => verified.size > 0);
    const key = findKey(this.keys, header);
    if (!key) return failure(index, unknownKey(SUBJECT, header));
    if (header.version === 2 && !bound) return failure(index, errors.METADATA_BOUND({ subject: SUBJECT }));
    if (header.version === 1 && bound) return failure(index, errors.METADATA_NOT_BOUND({ subject: SUBJECT }));
    const body = header.size + nonceBytes(header.cipher);
    const additional = bound?.additionalData(envelope.subarray(0, body), batch.metadata(index)) ?? NO_ADDITIONAL_DATA;
    const payload = out.subarray(at, at + envelope.length - header.minSize);
    if (
      !key
        .cipher(header.cipher)
        .open(envelope.subarray(header.size, body), additional, envelope.subarray(body), payload)
    ) {
      const error = errors.NOT_AUTHENTIC({ subject: SUBJECT, metadata: bound !== undefined });
      return failure(index, error, () => verified.has(key.id));
    }
    verified.add(key.id);
    return payload.length;
  }
}

type Convert = (row: string, metadata: Metadata) => string | undefined;

/**
 * The old row of a change event is as confidential as its payload, and so is a key that is the whole row. They are converted
 * when the metadata is read.
 */
function withRowCopies(
  fields: SlabFields,
  bound: BoundMetadata | undefined,
  convertOldRow: Convert,
  convertKey: Convert,
): SlabFields {
  return {
    ...fields,
    metadata(index) {
      const metadata = fields.metadata?.(index);
      if (!metadata) return undefined;

      // Authenticated metadata must reach the reader unchanged.
      const converted = ChangeStep.mapRowKeys(metadata, (key) => convertKey(key, metadata));
      const withKeys = bound?.differs(metadata, converted) ? metadata : converted;
      return mapOldRow(withKeys, (oldRow) => convertOldRow(oldRow, metadata));
    },
  };
}

function failure(index: number, error: Error, isInvalidMessage = (): boolean => false): Failure {
  return { index, error, isInvalidMessage };
}

/** Returns the key that a header names. */
export function findKey(keys: readonly Key[], { id }: Header): Key | undefined {
  return keys.find((key) => key.idBytes.equals(id));
}

export function unknownKey(subject: string, { id }: Header): Error {
  // The bytes are untrusted and may be part of a plaintext payload.
  const text = id.toString("latin1");
  return errors.UNKNOWN_KEY({ subject, id: /^[\w.:@/+=-]{1,64}$/.test(text) ? text : undefined });
}

/** Encrypts the payloads of a batch into one buffer. */
export class Sealer {
  private readonly cipher: Cipher;
  private readonly bound: BoundMetadata | undefined;
  private readonly header: Buffer;
  private readonly nonces: Nonces;

  /** @param authenticate The metadata keys that are bound to each payload. */
  constructor({ cipher, primary }: Keyring, authenticate: readonly string[]) {
    this.cipher = primary.cipher(cipher);
    this.bound = authenticate.length > 0 ? new BoundMetadata(authenticate) : undefined;
    this.header = encodeHeader(this.bound ? 2 : 1, cipher, primary.idBytes);
    this.nonces = new Nonces(nonceBytes(cipher));
  }

  seal(batch: MessageBatch): MessageBatch {
    const { header, nonces } = this;
    const prefix = header.length + nonces.bytes.length;
    const starts = new Uint32Array(batch.length);
    const ends = new Uint32Array(batch.length);
    const bytes = Buffer.allocUnsafeSlow(batch.byteLength + batch.length * (prefix + TAG_BYTES));
    let at = 0;
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      const body = at + prefix;
      bytes.set(header, at);
      bytes.set(nonces.bytes, at + header.length);
      const additional =
        this.bound?.additionalData(bytes.subarray(at, body), batch.metadata(index)) ?? NO_ADDITIONAL_DATA;
      starts[index] = at;
      ends[index] = at = body + payload.length + TAG_BYTES;
      this.cipher.seal(nonces.bytes, additional, payload, bytes.subarray(body, at));
      nonces.advance();
    }
    const sealRow = (row: string, metadata: Metadata): string =>
      asBuffer(this.seal(batchOf([new Message(row, metadata)])).payload(0)).toString("base64");
    const fields = withRowCopies(fieldsFrom(batch), this.bound, sealRow, (key, metadata) =>
      JSON.stringify({ [SEALED_KEY]: sealRow(key, metadata) }),
    );
    return slabBatch({ bytes, starts, ends }, fields, batch.shared);
  }
}
