import type { JsonSchema } from "@mqb/core/plugin";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import { HANDLER_OPTIONS } from "../fields/handler.ts";
import { RETRY_DELAYS, RETRY_OPTIONS } from "../fields/retry.ts";
import { objectSchema, orVariable, type Properties, ref } from "./node.ts";

const SCHEDULE_PROPERTIES: Properties = {
  cron: { description: "Five fields, six with leading seconds, or a name such as `@daily`.", type: "string" },
  timezone: { description: "An IANA time zone.", default: "UTC", type: ["string", "null"] },
  store: {
    description: "The URL of a state store that all replicas share, so that only one of them runs at each time.",
    type: ["string", "null"],
  },
};

/** The fields of a route. Null selects the default. */
export function routeProperties(): Properties {
  return {
    from: {
      description: "The source: a URI or a path, `{ uri, …options }`, or `{ TYPE: { …options } }`.",
      ...ref("source"),
    },
    steps: { description: "The steps that each message passes, in this order.", ...ref("steps") },
    handler: handlerSchema(),
    to: {
      description:
        "The target, written like `from`. Each target of a list receives every message. Optional with a `handler`.",
      ...ref("target"),
    },
    input: { description: "In the long form, the endpoint to read from.", ...ref("inputEndpoint") },
    output: {
      description: "In the long form, the endpoint to write to. If omitted, messages are discarded.",
      ...ref("outputEndpoint"),
    },
    enabled: flag("Set to false to disable the route.", true),
    description: { description: "A free-text description.", type: ["string", "null"] },
    concurrency: integer(
      "Number of batches processed and published concurrently, and of calls of the handler.",
      1,
      1,
      1_000_000,
    ),
    batch_size: integer(
      "Maximum number of messages per batch. Default: the output's preferred size.",
      512,
      1,
      100_000_000,
    ),
    commit_concurrency_limit: integer("Maximum number of batches awaiting commit.", 4096, 1, 1_000_000),
    startup_timeout_ms: integer(
      "Timeout for opening both endpoints at startup; 0 allows one attempt without waiting.",
      5000,
      0,
      MAX_TIMER_MS,
    ),
    reconnect_interval_ms: integer("Initial reconnect delay; increases with each attempt.", 5000, 0, MAX_TIMER_MS),
    empty_batch_delay_ms: integer("Delay after an empty batch.", 10, 0, MAX_TIMER_MS),
    max_in_flight_bytes: integer(
      "Maximum payload bytes in flight before reading pauses.",
      67_108_864,
      1,
      Number.MAX_SAFE_INTEGER,
    ),
    exit_on_empty: flag("Stop at the first empty batch.", false),
    drain_end: orVariable({
      description:
        "Where `exit_on_empty` ends: when the input is `empty` (default), or at the `backlog` that existed when the route started, even if producers continue.",
      enum: ["empty", "backlog", null],
    }),
    schedule: {
      description:
        "Runs a drain at the times of a cron expression, by default to the `backlog`. Requires @mqb/schedule.",
      anyOf: [{ type: ["string", "null"] }, objectSchema("A schedule with options.", SCHEDULE_PROPERTIES, ["cron"])],
      examples: ["0 3 * * *"],
    },
    allow_fault_injection: flag("Enables the `random_panic` middleware.", false),
    dead_letter: {
      description:
        "The endpoint that receives each message that fails in an input middleware, the handler or the output, unless a `dlq` takes it. If this endpoint fails, the message stays at the source.",
      ...ref("outputEndpoint"),
    },
    retry: {
      description:
        "The delays after transient failures of the steps, the handler and the target: a list, or `{ after, store, key }`. Messages with other keys pass one that waits.",
      anyOf: [{ type: "null" }, RETRY_DELAYS, objectSchema("Delays with options.", RETRY_OPTIONS, ["after"])],
      examples: RETRY_DELAYS.examples,
    },
    max_attempts: integer(
      "Attempts after which a transient failure becomes a dead letter. Without `dead_letter`, a queue gets the message back, and a drain fails. An outage, such as a lost connection or HTTP 503, uses no attempts. With `retry`, the default is one more than its delays.",
      10,
      1,
      1_000_000,
    ),
    on_error: orVariable({
      description:
        "For a message that fails permanently and is not dead-lettered: `drop` logs and discards it, `fail` leaves it at the source and stops the route. Default: `fail` in a route with `from`, for an outbox, or if the output applies change events. Otherwise the route saves the message as a dead letter in its folder, and continues.",
      enum: ["drop", "fail", null],
    }),
    required_delivery: orVariable({
      description: "Fail at startup if the inferred guarantee is weaker.",
      enum: ["at_most_once", "at_least_once", "effectively_once", null],
    }),
  };
}

/** A route has the keys of one form only, and that form decides how its `dead_letter` is written. */
export function routeSchema(properties: Properties): JsonSchema {
  const { $ref: _, ...deadLetter } = properties["dead_letter"] ?? {};
  return {
    ...objectSchema("A route from a source to a target.", { ...properties, dead_letter: deadLetter }),
    ...ONE_FORM,
  };
}

export const ONE_FORM: JsonSchema = {
  if: { anyOf: [{ required: ["input"] }, { required: ["output"] }] },
  // biome-ignore lint/suspicious/noThenProperty: a keyword of JSON Schema
  then: {
    required: ["input"],
    properties: { from: false, steps: false, to: false, dead_letter: ref("outputEndpoint") },
  },
  else: {
    required: ["from"],
    properties: { dead_letter: ref("target") },
    if: { required: ["handler"] },
    else: { required: ["to"] },
  },
};

/** The keywords of a map ignore a string. With `anyOf`, an editor would report a mistake in the map as "expected a string". */
function handlerSchema(): JsonSchema {
  const description =
    "A module whose function is called for each message, after `steps` and before those of `to`: its path, or `{ file, …options }`. The target receives what the function returns.";
  const options = Object.entries(HANDLER_OPTIONS).map(([name, schema]) => [name, orVariable(schema)]);

  return {
    ...objectSchema(description, Object.fromEntries(options), ["file"]),
    type: ["string", "object", "null"],
    minLength: 1,
    examples: HANDLER_OPTIONS.file.examples,
  };
}

function integer(description: string, fallback: number, minimum: number, maximum: number): JsonSchema {
  return orVariable({ description, default: fallback, type: ["integer", "null"], minimum, maximum });
}

export function flag(description: string, fallback: boolean): JsonSchema {
  return orVariable({ description, default: fallback, type: ["boolean", "null"] });
}
