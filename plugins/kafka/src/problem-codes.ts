/** Descriptions of the kafka endpoint's diagnostic codes, for the reference. */
export const problemCodes = {
  MQB_KAFKA_OPTION: "an entry of `producer_options` or `consumer_options` that is unsupported or has no effect",
  MQB_KAFKA_ONE_TOPIC: "an output with a list of topics or a pattern",
  MQB_KAFKA_LOGIN: "credentials that are incomplete or unused",
  MQB_KAFKA_TRANSACTION_CONFLICT: "a `transactional_id` with a setting that prevents transactions",
};
