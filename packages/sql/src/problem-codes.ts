/** Descriptions of the diagnostic codes of the `sqlx` endpoint, for the error reference. */
export const problemCodes = {
  MQB_SQL_NO_CURSOR_ID: "`cursor_column` without `cursor_id`: the position is not stored",
  MQB_SQL_LOOKUP_WRITES: "a `lookup_query` that writes",
};
