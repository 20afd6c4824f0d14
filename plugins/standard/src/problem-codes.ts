/** Descriptions of this plugin's diagnostic codes, for the reference documentation. */
export const problemCodes = {
  MQB_STANDARD_FAULTS_BLOCK_DRAIN:
    "`random_panic` fails every receive of a route that ends with its source (a warning)",
  MQB_STANDARD_ID_UNSTABLE: "an `id` that changes each time the message is read (a warning)",
  MQB_STANDARD_DLQ_BEFORE_RETRY: "`dlq` listed before `retry`: exhausted retries never reach it (a warning)",
};
