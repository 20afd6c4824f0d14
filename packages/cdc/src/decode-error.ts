/** A replication stream or binary log is malformed. The route reconnects. */
export class DecodeError extends Error {}
