import { createHash } from "node:crypto";
import type { Redactor } from "@mqb/config";
import * as z from "zod";
import { DEAD_LETTER } from "@mqb/sdk/commands";
import { readDateTime } from "@mqb/sdk/tables";
import { verbatim } from "../../operation.ts";
import { messageViewSchema, toMessageView } from "../messages.ts";
import type { Letter } from "./queue.ts";

const FAILURE_KEYS: readonly string[] = Object.values(DEAD_LETTER).filter((key) => key !== DEAD_LETTER.redacted);
const STEPS = ["input", "handler", "output"] as const;
const MAX_ERROR_LENGTH = 2000;
const MAX_PATTERN_LENGTH = 300;
const VALUE = "…";
const KIND_LABEL = /(?:non-)?retryable error: /g;
/** PostgreSQL's details, which quote the values of a row without delimiting them. */
const ROW_VALUES = /(\)=| contains )\(.*?\)(?= (?:is|already|conflicts) |[.,]? \(?SQLSTATE|\.?$)/gs;
/** The server in a URL, and a name or number after a word that announces it, distinguish causes. */
const KEPT_AFTER =
  /(?:\/\/[^\s/]*|\b(?:column|field|property|constraint|relation|table|key|index|type|SQLSTATE|HTTP|status|code|error|errno) )$/i;
/** A quoted text, or a word with a digit or an at sign. */
const VARIABLE = /(?<!\w)(?:"(?:[^"\\]|\\.)*"|'[^']*'(?!\w))|(?<![\w.+-])[\w.+-]*[\d@](?:[\w.+@-]*\w)?/g;
const CONTEXT_LENGTH = 80;

export const selectionSchema = z.strictObject({
  route: z.string().describe("The route's name"),
  ids: z.array(z.string()).optional().describe("Only the letters with these ids"),
  reason: z.string().optional().describe("Only the letters with this reason"),
  cause: z.string().optional().describe("Only the letters of the cause with this id"),
  search: z
    .string()
    .min(1)
    .optional()
    .describe("Only the letters whose payload, metadata, error or id contains this text, ignoring case"),
  until: z
    .string()
    .refine((text) => readDateTime(text) !== undefined, "must be a time such as 2026-01-31T12:00:00Z")
    .optional()
    .describe("Only the letters that failed at or before this ISO 8601 time, which is in UTC unless it has an offset"),
});

export const letterSchema = messageViewSchema.extend({
  id: verbatim(z.string()).describe("Identifies this failure of the message"),
  message_id: z.string(),
  reason: z.string().describe("The error code, or the pattern of the error if there is no code"),
  cause: verbatim(z.string()).describe("The id of the cause"),
  error: z.string(),
  step: z.enum(STEPS).optional().describe("Where it failed. `input` includes the steps before the handler."),
  attempts: z.number().optional(),
  position: z.string().optional().describe("The position in the route's source"),
  failed_at: z.string().optional().describe("An ISO 8601 time"),
});

/** The failure of a letter as a caller may see it. */
export interface Failure {
  readonly error: string;
  readonly reason: string;
  /** The error without the values that differ between messages. */
  readonly pattern: string;
  /** Equal for letters with the same reason and pattern. */
  readonly cause: string;
}

export function failureOf({ message: { metadata } }: Letter, redactor: Redactor): Failure {
  // Redacted first, because a secret would not be recognized after a part of it was replaced.
  const error = redactor.text(metadata.get(DEAD_LETTER.error) ?? "");
  const pattern = error
    .slice(0, MAX_ERROR_LENGTH)
    .replace(KIND_LABEL, "")
    .replace(ROW_VALUES, `$1(${VALUE})`)
    .replace(VARIABLE, (match, at: number, text: string) =>
      KEPT_AFTER.test(text.slice(Math.max(0, at - CONTEXT_LENGTH), at)) ? match : VALUE,
    )
    .slice(0, MAX_PATTERN_LENGTH);
  const reason = redactor.text(metadata.get(DEAD_LETTER.code) ?? "") || pattern || "unknown";
  const cause = createHash("sha256").update(`${reason}\n${pattern}`).digest().toString("hex", 0, 4);
  return { error, reason, pattern, cause };
}

/** The time of the failure in Unix milliseconds, or 0 if the letter has none. */
export function timeOf({ message }: Letter): number {
  return Math.max(0, new Date(Number(message.metadata.get(DEAD_LETTER.time))).getTime() || 0);
}

/** Every text of the result is redacted. */
export function describeLetter(letter: Letter, redactor: Redactor, maxBytes?: number): z.input<typeof letterSchema> {
  const { payload, metadata, id: messageId } = letter.message;
  const original = new Map([...metadata].filter(([key]) => !FAILURE_KEYS.includes(key)));
  const view = toMessageView(payload, original, redactor, payload.length, maxBytes);
  const { error, reason, cause } = failureOf(letter, redactor);
  const attempts = Number(metadata.get(DEAD_LETTER.attempts));
  const position = metadata.get(DEAD_LETTER.position);
  const time = timeOf(letter);
  return {
    ...view,
    metadata: redactor.json(view.metadata),
    id: letter.id,
    message_id: redactor.text(messageId),
    reason,
    cause,
    error,
    step: STEPS.find((step) => step === metadata.get(DEAD_LETTER.step)),
    attempts: Number.isSafeInteger(attempts) ? attempts : undefined,
    position: position && redactor.text(position),
    failed_at: time > 0 ? new Date(time).toISOString() : undefined,
  };
}

/** Compares only with redacted text, so that the number of matches reveals nothing about a secret. */
export function selector({ ids, reason, cause, search, until }: z.output<typeof selectionSchema>, redactor: Redactor) {
  const requested = ids && new Set(ids);
  const unseen = new Set(ids);
  const latest = until === undefined ? Number.POSITIVE_INFINITY : readDateTime(until)!.epochMilliseconds;
  const needle = search?.toLowerCase();
  const isSelected = (letter: Letter): boolean => {
    unseen.delete(letter.id);
    if ((requested && !requested.has(letter.id)) || timeOf(letter) > latest) return false;
    if (reason !== undefined && failureOf(letter, redactor).reason !== reason) return false;
    if (cause !== undefined && failureOf(letter, redactor).cause !== cause) return false;
    return needle === undefined || textsOf(letter, redactor).some((text) => text.toLowerCase().includes(needle));
  };
  return { isSelected, unseen };
}

function textsOf(letter: Letter, redactor: Redactor): string[] {
  const view = describeLetter(letter, redactor, letter.message.payload.length);
  const payload = view.encoding === "utf8" ? view.payload : Buffer.from(view.payload, "base64").toString();
  const { id, message_id: messageId, reason, error, position = "", metadata } = view;
  return [payload, error, id, messageId, reason, position, ...Object.entries(metadata).flat()];
}
