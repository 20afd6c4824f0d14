/** Descriptions of the diagnostic codes of the `postgres_cdc` endpoint, for the error reference. */
export const problemCodes = {
  MQB_POSTGRES_PROGRESS_NOT_STORED:
    "`capture_all` without `checkpoint_store`: every start reads the tables from the beginning",
};
