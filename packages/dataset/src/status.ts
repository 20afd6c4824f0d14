interface ClientError {
  readonly code?: unknown;
  readonly statusCode?: number;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Returns the HTTP status of an error of any of the clients, or the code of a system error. */
export function statusOf(error: unknown): unknown {
  const { $metadata, statusCode, code } = (error ?? {}) as ClientError;
  return $metadata?.httpStatusCode ?? statusCode ?? code;
}

/** Returns a rejection handler that turns errors with one of these statuses into `undefined`. */
export function ignoring(...statuses: readonly unknown[]): (error: unknown) => undefined {
  return (error) => {
    if (statuses.includes(statusOf(error))) return undefined;
    throw error;
  };
}
