/** The binary log is malformed. The route reconnects. */
export class DecodeError extends Error {}
