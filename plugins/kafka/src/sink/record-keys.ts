import { isTemplate, type MessageBatch, type OpenContext, sessionKey, Template } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { compileBatchFields, dottedPath } from "@mqb/sdk/unstable";
import { RECORD } from "../wire/names.ts";

const WARNED = sessionKey("kafka partition_key warning");

/**
 * Returns the key of a message, or `undefined` for its id.
 * @throws `REJECTED` if a value of the template is missing.
 */
export type KeyReader = (batch: MessageBatch, index: number) => string | undefined;

/** Compiles `partition_key`. Returns `undefined` for the default keys. */
export function keyReader(option: string | null | undefined, context: OpenContext): KeyReader | undefined {
  if (option == null || option === RECORD.key) return undefined;
  return isTemplate(option) ? templateKeys(option, context) : namedKeys(option, context);
}

function templateKeys(text: string, { clock }: OpenContext): KeyReader {
  const template = new Template(text, { clock, env: process.env, counter: { next: 0 } });
  return (batch, index) => {
    const key = template.resolve(batch, index);
    // A truncate concerns all rows, so it has no values for a key.
    if (key !== undefined || batch.metadata(index).get(CHANGE_METADATA.operation) === "truncate") return key;
    throw template.missingValue(batch, index, "the kafka target", "its key");
  };
}

/** A message without the metadata entry or the payload field is keyed by its id, as in mq-bridge. */
function namedKeys(name: string, { log, session }: OpenContext): KeyReader {
  const fields = compileBatchFields([dottedPath([name])]);
  return (batch, index) => {
    const entry = batch.metadata(index).get(name);
    if (entry !== undefined) return entry;
    fields.select(batch, index);
    const value = fields.text(0) ?? undefined;
    if (value !== undefined || !session.first(WARNED)) return value;
    const record = batch.locate?.(index) ?? `message ${batch.id(index)}`;
    log.warn(
      `partition_key: ${record} has no metadata entry or payload field "${name}", so it and others like it are keyed by their id; use \${payload:${name}} or \${metadata:${name}} to fail them instead`,
    );
    return undefined;
  };
}
