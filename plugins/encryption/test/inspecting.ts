import { inspect } from "node:util";
import { isMqbError } from "@mqb/core/plugin";

export function codeOf(error: unknown): string {
  if (!isMqbError(error)) throw new TypeError(`not an MqbError: ${inspect(error)}`);
  return error.code;
}

/** Every representation of a value that a log could contain. */
export function inspectable(value: unknown): string {
  const shown = inspect(value, { depth: 9, showHidden: true });
  const { message, stack, hint } = value as { message?: string; stack?: string; hint?: string };
  return [shown, JSON.stringify(value), message, stack, hint].join("\n");
}
