import type { RouteStatus } from "./status.ts";

/** Masks every error text of a status, which applications serve from their health endpoints. */
export function redactStatus(status: RouteStatus, redact: (text: string) => string): RouteStatus {
  const redactError = <Part extends { readonly error?: string | undefined }>(part: Part): Part =>
    typeof part.error === "string" ? { ...part, error: redact(part.error) } : part;

  const { input, output, recentErrors, drops } = status;
  const redacted = { ...redactError(status), drops: drops.map((drop) => ({ ...drop, cause: redact(drop.cause) })) };
  if (input) redacted.input = redactError(input);
  if (output) redacted.output = redactError(output);
  if (recentErrors) redacted.recentErrors = recentErrors.map(redactError);
  return redacted;
}
