import * as z from "zod";
import { attentionSchema } from "../supervisor/attention.ts";
import { waitingSchema } from "../supervisor/waiting.ts";

export const SCHEMA_VERSION = 1;
export const HEARTBEAT_MS = 2000;
/** A record that is older than this belongs to a process that has exited. */
export const EXPIRES_MS = 7000;
export const MAX_RECORD_BYTES = 256 * 1024;
const MAX_LABEL_LENGTH = 256;
const MAX_CLOCK_SKEW_MS = 60_000;

const summarySchema = z.object({
  running: z.boolean(),
  healthy: z.boolean(),
  pending: z.number().nullish(),
  capacity: z.number().nullish(),
  error: z.string().nullish().describe('"error", unless both processes have MQB_STATUS_SHOW_ERRORS=1'),
  throughput: z.number().describe("Messages per second since the previous record"),
  average_throughput: z.number().nullish(),
  message_sequence: z.number(),
  started_at_ms: z.number().nullish(),
  outcome: z.string().nullish().describe("completed, stopped or failed, after the route has ended"),
});

const entitySchema = z.object({
  id: z.string(),
  label: z.string(),
  endpoint: z.string().describe("The endpoint type"),
  scheme: z.string().optional().describe("The URI scheme. Absent in the records of mq-bridge."),
  summary: summarySchema,
});

const routeSchema = z.object({
  id: z.string(),
  label: z.string(),
  input: entitySchema,
  output: entitySchema,
  schedule: z
    .object({
      waiting: z.boolean().describe("The route is between two runs"),
      next_at_ms: z.number().nullable(),
      last: z.object({ outcome: z.string(), ended_at_ms: z.number() }).nullable(),
    })
    .optional(),
  stored: z
    .object({ unsent_rows: z.number(), read_until_ms: z.number().nullable() })
    .optional()
    .describe("For a route with a step that stores rows, such as window"),
  waiting: waitingSchema.optional(),
  attention: attentionSchema.optional(),
  paused: z.literal(true).optional(),
  summary: summarySchema,
});

/** The status file of a process. It has the layout of mq-bridge, so each program lists the processes of both. */
export const instanceSchema = z.object({
  schema_version: z.literal(SCHEMA_VERSION),
  instance_id: z.string(),
  pid: z.number(),
  kind: z.string(),
  application_version: z.string(),
  started_at_ms: z.number(),
  last_seen_at_ms: z.number(),
  workspace_id: z.string(),
  workspace_label: z.string(),
  consumers: z.array(entitySchema).default([]),
  publishers: z.array(entitySchema).default([]),
  routes: z.array(routeSchema).default([]),
});

export type Summary = z.output<typeof summarySchema>;
export type EntityRecord = z.output<typeof entitySchema>;
export type RouteRecord = z.output<typeof routeSchema>;
export type InstanceRecord = z.output<typeof instanceSchema>;

/** Removes control characters, and hides a label that resembles a URL or a secret. */
export function safeLabel(text: string): string {
  if (/:\/\/|@|password|secret|token/i.test(text)) return "redacted";
  return [...text.replace(/\p{Cc}/gu, "")].slice(0, MAX_LABEL_LENGTH).join("");
}

export function safeEndpoint(text: string): string {
  const name = text.trim().toLowerCase();
  return /^[a-z0-9_+-]{1,64}$/.test(name) ? name : "unknown";
}

export function isFresh({ last_seen_at_ms: seen }: InstanceRecord, now: number): boolean {
  return seen <= now + MAX_CLOCK_SKEW_MS && now - seen <= EXPIRES_MS;
}
