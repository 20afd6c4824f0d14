/** Selects the messages from which the initial types are inferred, so that they depend neither on the sink nor on the batch size. */
import type { MessageBatch, OpenContext, TableDescription } from "@mqb/core/plugin";
import { peekObject } from "@mqb/json";
import { InferredType, type StringRule } from "./inferred-type.ts";

const PREFIX_MESSAGES = 10_000;
const PREFIX_BYTES = 8 * 1024 * 1024;
/** Payloads control the field names. */
export const MAX_FIELDS = 10_000;

/** Tells what the strings of the route's input may stand for. */
export function stringRuleOf(
  { routeInput }: Pick<OpenContext, "routeInput">,
  description: TableDescription | undefined,
): StringRule {
  if (description?.untyped) return "cells";
  return routeInput?.changes || routeInput?.extendedJson ? "text" : "times";
}

/**
 * Whether the first messages cannot stand for the whole input: the route keeps running, a later run continues it, or it
 * cannot read ahead in a broker. A field that was only null so far then gets its column with its first value.
 */
export function isOpenEnded({
  drain,
  routeInput,
  tables,
}: Pick<OpenContext, "drain" | "routeInput" | "tables">): boolean {
  if (!drain || (routeInput?.advances && !routeInput.isPipe)) return true;

  const isBroker = routeInput?.system !== undefined;
  return isBroker && (routeInput.changes || tables.peekInput === undefined);
}

/**
 * Returns the payloads of the first 10,000 messages, or of the first 8 MiB. Call it in the first `send`; they are valid until that ends.
 * @param context Pass `{}` if the sink distributes its messages over several tables.
 * @param batch The batch of that `send`. It is all that has arrived if the route cannot read ahead, as with a live source.
 */
export async function readPrefix(context: Pick<OpenContext, "tables">, batch: MessageBatch): Promise<Uint8Array[]> {
  const peeked = (await context.tables.peekInput?.(PREFIX_MESSAGES, PREFIX_BYTES)) ?? [];
  const payloads: Uint8Array[] = [];
  let bytes = 0;

  for (const part of peeked.length > 0 ? peeked : [batch]) {
    for (let index = 0; index < part.length && payloads.length < PREFIX_MESSAGES && bytes < PREFIX_BYTES; index++) {
      const payload = part.payload(index);
      payloads.push(payload);
      bytes += payload.length;
    }
  }
  return payloads;
}

/**
 * Infers the types of up to 10,000 top-level fields. Ignores payloads that are not JSON objects.
 * @example
 * const types = inferFields(await readPrefix(context, batch), stringRuleOf(context, description));
 */
export function inferFields(payloads: readonly Uint8Array[], rule: StringRule): Map<string, InferredType> {
  const types = new Map<string, InferredType>();
  for (const payload of payloads) {
    for (const [name, value] of peekObject(payload) ?? []) {
      if (!types.has(name) && types.size < MAX_FIELDS) types.set(name, new InferredType(rule));
      types.get(name)?.addValue(value);
    }
  }
  return types;
}
