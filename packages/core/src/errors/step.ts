const STEP = Symbol.for("mqb.error.step");

/**
 * Records in which step a message has failed, so that `describeError` names it. A wrapping error would change the code and the
 * text of dead letters. If steps are nested, the outermost one marks the error last, and is the one that is named.
 */
export function markStep(error: unknown, name: string): void {
  if (typeof error === "object" && error !== null)
    Reflect.defineProperty(error, STEP, { value: name, configurable: true });
}

/** Returns the name that `markStep` has given this error, regardless of its causes. */
export function stepOf(error: object): string | undefined {
  return (error as { [STEP]?: string })[STEP];
}
