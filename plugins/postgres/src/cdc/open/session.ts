// Keys of `context.session`, which survives reconnects.

/** The last acked position of the stream. */
export const ACKED = "postgres_cdc acked";
/** The acked rows of the next transaction. */
export const PARTIAL_TRANSACTION = "postgres_cdc part";
/** The id of the server process that last held the slot. */
export const PROCESS = "postgres_cdc process";
/** The snapshot progress. */
export const PROGRESS = "postgres_cdc tables";
/** The warnings that were already logged. */
export const WARNED = "postgres_cdc warned";
/** Set once `pin` has ensured that the slot exists. */
export const PINNED = "postgres_cdc pinned";
/** The server that the positions belong to. */
export const SERVER = "postgres_cdc server";
