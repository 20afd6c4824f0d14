/** Descriptions of the diagnostic codes of the `mysql_cdc` endpoint, for the error reference. */
export const problemCodes = {
  MQB_MYSQL_UNUSED: "a binary log or checkpoint option in a mode that uses neither",
};
