import { defineErrors, errorRow } from "@mqb/sdk";

export const conversionErrors = defineErrors("MQB_SCHEMA_REGISTRY", {
  NOT_FRAMED: errorRow<object>({
    kind: "permanent",
    message: () => "the payload does not start with a zero byte and a schema id",
    hint: "remove the schema_registry middleware if the producer does not use a registry serializer",
  }),
  UNKNOWN_SCHEMA: errorRow<{ id: number; target: string }>({
    kind: "permanent",
    message: ({ id, target }) => `schema ${id} does not exist in ${target}`,
  }),
  INVALID: errorRow<{ action: string; id: number; reason: string }>({
    kind: "permanent",
    message: ({ action, id, reason }) => `cannot ${action} the payload with schema ${id}: ${reason}`,
  }),
});
