/** Descriptions of this plugin's diagnostic codes, for the reference documentation. */
export const problemCodes = {
  MQB_FILE_TEMPLATE: "an unsupported template token in `path` or `group_id`, or an option that needs a constant `path`",
  MQB_FILE_OPTION: "an option that is invalid, or that the `format`, the `mode` or another option does not support",
};
