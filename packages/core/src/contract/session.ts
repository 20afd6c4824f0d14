declare const VALUE: unique symbol;

/** Identifies a value of type `T` in a `Session`. Keys are compared by identity, so create each one once per module. */
export type SessionKey<T> = symbol & { readonly [VALUE]?: (value: T) => T };

/**
 * Creates a key for `OpenContext.session`. Without a type argument, it is a flag for `Session.first`.
 * @param name Shown in a debugger; it need not be unique.
 * @example
 * const COUNTER = sessionKey<{ next: number }>("counter");
 * const counter = context.session.ensure(COUNTER, () => ({ next: 0 }));
 */
export function sessionKey<T = true>(name: string): SessionKey<T> {
  return Symbol(name);
}

/**
 * The state of one component of a route that survives reconnects. See `OpenContext.session`. When the route ends, it
 * disposes each value that implements `Symbol.asyncDispose`, and only logs an error of that call.
 */
export class Session {
  private readonly entries = new Map<symbol, unknown>();
  private position: symbol | undefined;

  get<T>(key: SessionKey<T>): T | undefined {
    return this.entries.get(key) as T | undefined;
  }

  has<T>(key: SessionKey<T>): boolean {
    return this.entries.has(key);
  }

  set<T>(key: SessionKey<T>, value: NoInfer<T>): void {
    this.entries.set(key, value);
  }

  delete<T>(key: SessionKey<T>): void {
    this.entries.delete(key);
  }

  /** Returns the value for `key`, creating it on first use. */
  ensure<T>(key: SessionKey<T>, create: () => NoInfer<T>): T {
    if (!this.has(key)) this.set(key, create());
    return this.get(key) as T;
  }

  /** Sets a flag, and returns whether it was unset. Use it to log a warning once per route. */
  first(flag: SessionKey<true>): boolean {
    if (this.has(flag)) return false;
    this.set(flag, true);
    return true;
  }

  /**
   * Keeps the value for `key` after the route ends. An input that stores no position elsewhere uses it for its position
   * in memory, so that a route that replaces this one with the same input continues there. The value must not need
   * disposing.
   */
  keepAsPosition<T>(key: SessionKey<T>): void {
    this.position = key;
  }

  /** Whether `keepAsPosition` has been called. */
  get keepsPosition(): boolean {
    return this.position !== undefined;
  }

  /** Empties the session, except for the position, and returns the values that need disposing. The runtime calls it when the route ends. */
  clear(): AsyncDisposable[] {
    const values = [...this.entries.values()];
    for (const key of this.entries.keys()) if (key !== this.position) this.entries.delete(key);
    return values.filter((value): value is AsyncDisposable => Symbol.asyncDispose in Object(value));
  }
}
