/** Registered, because plugins can load different copies of the SDK. */
const AVRO_SCHEMA = Symbol.for("mqb.avro_schema");

/**
 * Records the text of the Avro schema from which a JSON payload was decoded, for later middlewares of the route. It is
 * attached to the payload's array, so a sender cannot forge it and it is lost when the payload is replaced.
 */
export function withAvroSchema(payload: Uint8Array, schema: string): Uint8Array {
  return Object.defineProperty(payload, AVRO_SCHEMA, { value: schema });
}

/** Returns the schema that {@link withAvroSchema} has recorded. */
export function avroSchemaOf(payload: Uint8Array): string | undefined {
  return (payload as { [AVRO_SCHEMA]?: string })[AVRO_SCHEMA];
}
