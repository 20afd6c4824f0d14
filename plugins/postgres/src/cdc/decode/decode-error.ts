/** The replication stream is malformed. The route reconnects. */
export class DecodeError extends Error {}
