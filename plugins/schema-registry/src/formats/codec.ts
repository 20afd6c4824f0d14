/** Converts between JSON and the bytes that follow the schema id. Both functions throw if the input is invalid. */
export interface Codec {
  decode(body: Uint8Array): Uint8Array;
  encode(json: Uint8Array): Uint8Array;
}
