/** The result of a function that may be synchronous or asynchronous. */
export type MaybePromise<T> = T | Promise<T>;
