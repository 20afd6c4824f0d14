/**
 * What JSON payloads were decoded from, for later middlewares of the route. It is attached to their memory, so a sender cannot
 * forge it and it is lost when a payload is replaced.
 */

/** Registered, because plugins can load different copies of core. */
const ORIGINS = Symbol.for("mqb.payload_origins");

/** A decoder may record more for its own use. */
export interface PayloadOrigin {
  /** The text of the schema, if the payload was Avro. */
  readonly avro: string | undefined;
}

/** Returns the origin of the payload that is exactly this range of an `ArrayBuffer`. */
export type OriginFinder = (start: number, end: number) => PayloadOrigin | undefined;

/** @param find `undefined` forgets the origins, which is necessary before the buffer is reused. */
export function setPayloadOrigins(buffer: ArrayBufferLike, find: OriginFinder | undefined): void {
  Object.defineProperty(buffer, ORIGINS, { value: find, configurable: true });
}

export function hasPayloadOrigins(buffer: ArrayBufferLike): boolean {
  return finderOf(buffer) !== undefined;
}

export function payloadOrigin(payload: Uint8Array): PayloadOrigin | undefined {
  return finderOf(payload.buffer)?.(payload.byteOffset, payload.byteOffset + payload.length);
}

/** Returns the text of the Avro schema from which a payload was decoded. */
export function avroSchemaOf(payload: Uint8Array): string | undefined {
  return payloadOrigin(payload)?.avro;
}

function finderOf(buffer: ArrayBufferLike): OriginFinder | undefined {
  return (buffer as { [ORIGINS]?: OriginFinder })[ORIGINS];
}
