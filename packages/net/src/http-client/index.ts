export { type BodySink, ClientExchange, type ExchangeEvents, ResponseTooLarge } from "./exchange.ts";
export { openPool, type PoolOptions } from "./pool.ts";
export { retryAfterMs } from "./retry-after.ts";
