/** Descriptions of the kafka endpoint's diagnostic codes, for the reference. */
export const problemCodes = {
  MQB_KAFKA_OPTION: "a client property that is unsupported, incomplete credentials, or options that cannot be combined",
};
