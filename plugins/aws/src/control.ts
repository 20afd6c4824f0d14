import type { ControlKey } from "@mqb/sdk";

/** The metadata that the endpoint or the service interprets. */
export const controlMetadata: readonly ControlKey[] = [
  {
    key: "aws_binary_encoded",
    effect: "makes an input decode the body from Base64; as metadata it is packed",
    enabledBy: "binary_payload_mode: true",
    hostileValue: "true",
  },
  { key: "mqb.sqs.attribute_types", effect: "restores the data types of attributes", hostileValue: "n=Number.%00" },
  {
    key: "mqb.sqs.message_group_id",
    effect: "sets the group in a FIFO queue, unless message_group_id is set",
    hostileValue: "not a valid id",
  },
  {
    key: "mqb.src.sqs_trace_header",
    effect: "sets the X-Ray trace header",
    enabledBy: "an aws input",
    hostileValue: "hostile",
  },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
];
