import { exactJson, type Redactor } from "@mqb/config";
import { Message, stripCredentials } from "@mqb/core/plugin";
import { jsonEquals, parseJson } from "@mqb/json";
import { parse } from "yaml";
import * as z from "zod";
import { hostErrors } from "../../errors.ts";
import { toMessage, toMessageView } from "../messages.ts";

const scalar = z.union([z.string(), z.bigint(), z.number(), z.boolean()]).transform(String);
const fields = z.strictObject({
  /** A string is the exact payload, and any other value is JSON. */
  payload: z.unknown().optional(),
  encoding: z.enum(["utf8", "base64"]).default("utf8"),
  metadata: z.record(z.string(), scalar).default({}),
});
const expand = (value: unknown): unknown => (typeof value === "string" ? { payload: value } : value);
const inputMessage = z.preprocess(
  expand,
  fields.refine(({ payload }) => payload !== undefined, "payload is missing"),
);
const expected = z.array(z.preprocess(expand, fields.extend({ sink: z.string().optional() }))).default([]);

const caseSchema = z.strictObject({
  name: z.string(),
  route: z.string().optional(),
  input: z.array(inputMessage).min(1),
  /** The replies of sinks and lookups, by config path. The last one repeats. */
  responses: z.record(z.string(), z.array(inputMessage).min(1)).default({}),
  output: expected,
  dead_letters: expected,
  dropped: z.bigint().nonnegative().transform(Number).default(0),
});

export type TestCase = z.output<typeof caseSchema>;
type Expected = TestCase["output"][number];

/** A message that reached a sink. */
export interface Written {
  readonly sink: string;
  readonly message: Message;
}

/** @throws `MQB_HOST_INVALID_TESTS`. */
export function parseCases(document: string, source: string): TestCase[] {
  let value: unknown;
  try {
    value = parse(document, { intAsBigInt: true });
  } catch (error) {
    throw hostErrors.INVALID_TESTS({ source, problems: [(error as Error).message] });
  }
  const { data, error } = z.strictObject({ tests: z.array(caseSchema).min(1) }).safeParse(value);
  if (data) return data.tests;
  const problems = error.issues.map(({ path, message }) => `${z.core.toDotPath(path) || "the file"}: ${message}`);
  throw hostErrors.INVALID_TESTS({ source, problems });
}

export function messageOf({ payload, encoding, metadata }: z.output<typeof fields>): Message {
  if (typeof payload === "string") return toMessage({ payload, encoding, metadata });
  return new Message(exactJson(payload), metadata);
}

/** Describes how the written messages differ from the expected ones. */
export function differences(
  label: string,
  expectations: readonly Expected[],
  written: readonly Written[],
  redactor: Redactor,
): string[] {
  return Array.from({ length: Math.max(expectations.length, written.length) }, (_, index) => {
    const [want, got] = [expectations[index], written[index]];
    if (want && got) return compare(want, got, redactor);
    return got
      ? [`unexpected ${show(got.message, redactor)} at ${got.sink}`]
      : [`missing ${showExpected(want!, redactor)}`];
  }).flatMap((lines, index) => lines.map((line) => `${label}[${index}]: ${line}`));
}

function compare(want: Expected, { sink, message }: Written, redactor: Redactor): string[] {
  const found: string[] = [];
  if (want.sink !== undefined && want.sink !== sink) found.push(`expected the sink ${want.sink}, got ${sink}`);
  if (!hasPayload(message, want))
    found.push(`expected ${showExpected(want, redactor)}, got ${show(message, redactor)}`);
  for (const [key, value] of Object.entries(want.metadata)) {
    const actual = message.metadata.get(key);
    if (actual === value) continue;
    const shown = actual === undefined ? "none" : JSON.stringify(redactor.text(stripCredentials(key, actual) ?? "***"));
    found.push(`expected metadata ${key} to be ${JSON.stringify(redactor.text(value))}, got ${shown}`);
  }
  return found;
}

function hasPayload({ payload }: Message, want: Expected): boolean {
  if (want.payload === undefined) return true;
  const bytes = messageOf(want).payload;
  if (typeof want.payload === "string") return Buffer.compare(bytes, payload) === 0;
  try {
    return jsonEquals(parseJson(bytes), parseJson(payload));
  } catch {
    // The written payload is not JSON.
    return false;
  }
}

function show({ payload: bytes, metadata }: Message, redactor: Redactor): string {
  const { payload, encoding } = toMessageView(bytes, metadata, redactor, bytes.length, bytes.length);
  return encoding === "utf8" ? payload || "an empty payload" : `base64:${payload}`;
}

function showExpected(want: Expected, redactor: Redactor): string {
  return want.payload === undefined ? "a message" : show(messageOf(want), redactor);
}
