/** Descriptions of this plugin's diagnostic codes, for the reference documentation. */
export const problemCodes = {
  MQB_STANDARD_FAULTS_BLOCK_DRAIN:
    "`random_panic` fails every receive of a route that ends with its source (a warning)",
  MQB_STANDARD_FAULTS_DISABLED: "`random_panic` in a route that does not allow faults to be injected (a note)",
  MQB_STANDARD_ID_UNSTABLE: "an `id` that changes each time the message is read (a warning)",
  MQB_STANDARD_JOIN_NO_BRANCHES: "`required` of a `weak_join` without `branch_by` (a warning)",
  MQB_STANDARD_DLQ_BEFORE_RETRY: "`dlq` listed before `retry`: exhausted retries never reach it (a warning)",
  MQB_STANDARD_MEMORY_WRONG_SIDE:
    "an option of a memory endpoint that works on the other side only (a warning or note)",
  MQB_STANDARD_MEMORY_ONE_WAY: "an option of a memory endpoint that does not work between processes",
  MQB_STANDARD_REQUEST_NEVER_REPLIES: "`request.to` is an endpoint that never replies",
  MQB_STANDARD_SEQUENCE_EPHEMERAL_PHASE:
    "a later phase of a `sequence` has a setting that discards changes while the route is stopped",
  MQB_STANDARD_SEQUENCE_INCOMPLETE_CHECKPOINT:
    "one of the two settings that store the phase of a `sequence`, without the other (a warning)",
  MQB_STANDARD_STREAM_WITHOUT_ID: "a `stream_buffer` input without a `correlation_id`",
  MQB_STANDARD_STREAM_ID_IGNORED:
    "a `correlation_id` on a `stream_buffer` output, which uses each message's own value (a warning)",
};
