import type { JsonObject } from "@mqb/json";
import { textOf } from "@mqb/net/http-client";

/** Returns the error that a response reports although its status is 200. */
export function reportedError(object: JsonObject): string | undefined {
  if (object.has("id")) return undefined;
  const error = object.get("error") ?? object.get("errors") ?? false;
  const hasError = error !== false && !/^(?:|0|\[\]|\{\})$/.test(textOf(error));
  const hasFailed = object.get("ok") === false || object.get("success") === false || object.get("status") === "error";
  return hasError || hasFailed ? textOf(hasError ? error : object).slice(0, 300) : undefined;
}
