/** Descriptions of core's diagnostic codes, for the reference documentation. */
export const problemCodes = {
  MQB_CONFIG_TYPE: "a value has the wrong type, such as a string instead of a map",
  MQB_CONFIG_VALUE: "a field has an invalid value",
  MQB_CONFIG_LOAD: "the output writes a drain as one unit, which this route cannot provide",
  MQB_CONFIG_MISSING: "a required field is missing",
  MQB_CONFIG_UNKNOWN_FIELD: "a route, an endpoint or a middleware has no field of this name",
  MQB_CONFIG_UNKNOWN_ENDPOINT: "no installed plugin provides this endpoint; the hint names the package if it is known",
  MQB_CONFIG_UNKNOWN_MIDDLEWARE:
    "no installed plugin provides this middleware; the hint names the package if it is known",
  MQB_CONFIG_NO_ENDPOINT: "an input names no endpoint",
  MQB_CONFIG_TWO_ENDPOINTS:
    "an endpoint names two types; one of them probably belongs under `middlewares` or one level up",
  MQB_CONFIG_WRONG_SIDE: "an endpoint or a middleware does not work on this side of a route",
  MQB_CONFIG_CHANGES: "a step would make the target of a change stream differ from its source (an error or a warning)",
  MQB_CONFIG_NO_POSITION: "the output requires source positions, and the input has none",
  MQB_CONFIG_NO_METADATA: "a destination or key needs metadata that no message of this input can have",
  MQB_CONFIG_CONCURRENCY: "a middleware or endpoint requires ordered messages, but the route is concurrent (a warning)",
  MQB_CONFIG_PLAIN_TRANSPORT: "a secret goes over the network unencrypted (a warning)",
  MQB_CONFIG_CERTIFICATES: "certificates are not checked (a warning)",
  MQB_CONFIG_NO_SCHEDULER: "a route has a `schedule`, but the plugin `@mqb/schedule` is not installed",
  MQB_CONFIG_SCHEDULE_STORE: "a schedule has no store, so replicas do not coordinate their runs (a warning)",
  MQB_CONFIG_SCHEDULE_INPUT: "a scheduled route has an input without a backlog (a warning)",
  MQB_CONFIG_DEAD_LETTER: "a `dead_letter` on a mirror, or one that would not keep its letters",
  MQB_CONFIG_CYCLE: "an endpoint contains itself, through its references",
};
