import { hash } from "node:crypto";
import type { Redactor } from "@mqb/config";
import * as z from "zod";
import { DEAD_LETTER } from "@mqb/sdk/commands";
import { verbatim } from "../../operation.ts";
import { messageViewSchema, toMessageView } from "../messages.ts";
import type { FoundLetter } from "./queue.ts";

const FAILURE_KEYS: ReadonlySet<string> = new Set(
  Object.values(DEAD_LETTER).filter((key) => key !== DEAD_LETTER.redacted),
);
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
const MAX_CACHED_FAILURES = 256;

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

export type FailureReader = (letter: FoundLetter) => Failure;

/** Caches the failures of recent errors, because many letters have the same. Use it for one operation: secrets can be added. */
export function failureReader(redactor: Redactor): FailureReader {
  const cache = new Map<string, { readonly code: string | undefined; readonly failure: Failure }>();
  return (letter) => {
    const { metadata } = letter.message;
    const error = metadata.get(DEAD_LETTER.error) ?? "";
    const code = metadata.get(DEAD_LETTER.code);
    const cached = cache.get(error);
    if (cached && cached.code === code) return cached.failure;

    const failure = failureOf(letter, redactor);
    if (cache.size >= MAX_CACHED_FAILURES) cache.clear();
    if (error.length <= MAX_ERROR_LENGTH) cache.set(error, { code, failure });
    return failure;
  };
}

function failureOf({ message: { metadata } }: FoundLetter, redactor: Redactor): Failure {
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
  const cause = hash("sha256", `${reason}\n${pattern}`).slice(0, 8);
  return { error, reason, pattern, cause };
}

/** Whether a metadata key describes the failure, and so is not shown as metadata. */
export function isFailureKey(key: string): boolean {
  return FAILURE_KEYS.has(key);
}

/** Every text of the result is redacted. */
export function describeLetter(
  letter: FoundLetter,
  redactor: Redactor,
  maxBytes?: number,
): Omit<z.input<typeof letterSchema>, "id"> {
  const { payload, metadata, id: messageId } = letter.message;
  const original = new Map([...metadata].filter(([key]) => !isFailureKey(key)));
  const view = toMessageView(payload, original, redactor, payload.length, maxBytes);
  const { error, reason, cause } = failureOf(letter, redactor);
  const attempts = Number(metadata.get(DEAD_LETTER.attempts));
  const position = metadata.get(DEAD_LETTER.position);
  const { time } = letter;
  return {
    ...view,
    metadata: redactor.json(view.metadata),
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
