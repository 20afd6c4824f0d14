/**
 * The `handler` field of a route. Core validates it. Its schema here gives its options the treatment that those of a plugin
 * get from theirs: types for variables, templates, lints and completion in editors.
 * @module
 */

import { isMap, type JsonSchema } from "@mqb/core/plugin";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import { type Field, fieldOf } from "./field.ts";

export const HANDLER_OPTIONS = {
  file: {
    description: "A TypeScript or JavaScript module, relative to the working directory.",
    type: "string",
    minLength: 1,
    examples: ["./ship.ts"],
  },
  export: { description: "The name of the exported function.", default: "default", type: ["string", "null"] },
  batch: {
    description:
      "Calls the function once per batch, with an array of messages. It returns nothing, or an array with one result or `Error` per message.",
    default: false,
    type: ["boolean", "null"],
  },
  pure: {
    description: "The module changes nothing outside the process, so a dry run may call it.",
    default: false,
    type: ["boolean", "null"],
  },
  key: {
    description:
      "A field name or a template. Messages with equal keys are handled one at a time and in order, and those without a key share one. Default: the source's key, such as that of a Kafka record.",
    type: ["string", "null"],
    examples: ["customer_id", "${metadata:tenant}"],
    "x-mqb-template": true,
  },
  timeout_ms: {
    description:
      "The deadline of each call. It then aborts `context.signal`, and the message fails with a retryable error. By default, a call has no deadline.",
    type: ["integer", "null"],
    minimum: 1,
    maximum: MAX_TIMER_MS,
  },
  deterministic: {
    description:
      "Declares that the result depends only on the message's payload and metadata, so that an output keyed by the result can be `effectively_once`.",
    default: false,
    type: ["boolean", "null"],
  },
} satisfies Record<string, JsonSchema>;

const SCHEMA: JsonSchema = { anyOf: [HANDLER_OPTIONS.file, { type: "object", properties: HANDLER_OPTIONS }] };

export const HANDLER_FIELD: Field = fieldOf(SCHEMA, SCHEMA);

/**
 * Whether a handler is the application's own function or object, instead of the path of a module. Such a value must not be
 * copied or searched: it may be an instance of a class, with a connection pool and circular references.
 */
export function isInlineHandler(handler: unknown): boolean {
  if (!isMap(handler)) return typeof handler === "function";
  return typeof handler["batch"] === "function" || handler["run"] !== undefined;
}
