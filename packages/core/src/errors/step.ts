import { chain } from "./chain.ts";

const STEP = Symbol.for("mqb.error.step");
const ORIGIN = Symbol.for("mqb.error.origin");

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

/** Records the config path of the middleware that has caused an error, for the route's status. `""` stands for an endpoint. */
export function markOrigin(error: unknown, path: string): void {
  if (typeof error === "object" && error !== null)
    Reflect.defineProperty(error, ORIGIN, { value: path, configurable: true });
}

/** Returns the path that `markOrigin` has given this error, or else the first of its causes. */
export function originOf(error: unknown): string | undefined {
  return chain(error)
    .map((link) => (link as { [ORIGIN]?: string })[ORIGIN])
    .find((path) => path !== undefined);
}
