/** Descriptions of this plugin's diagnostic codes, for the generated reference. */
export const problemCodes = {
  MQB_NATS_NO_EFFECT: "a field has no effect in combination with another one",
};
