export type { TokenSource } from "./auth.ts";
export { apiSchemes, checkBaseUrl, toHttpUrl } from "./base-url.ts";
export { HttpClient, type HttpClientOptions, type HttpRequest, type HttpStream, openTokenSource } from "./client.ts";
export { type AuthConfig, authSchema, oauth2Schema, orJsonText, pointerSchema, proxySchema } from "./config.ts";
export { type BodySink, ClientExchange, type ExchangeEvents, ResponseTooLarge } from "./exchange.ts";
export { resolvePointer } from "./pointer.ts";
export { createPool, type PoolOptions, sharePool } from "./pool.ts";
export { retryAfterMs } from "./retry-after.ts";
export { errorForStatus, type HttpResponse } from "./status.ts";
