export { BatchTokens, type TokenSource } from "./auth.ts";
export {
  type ExchangeRequest,
  HttpClient,
  type HttpClientOptions,
  type HttpRequest,
  type HttpStream,
  openTokenSource,
} from "./client.ts";
export {
  type AuthConfig,
  apiSchemes,
  authSchema,
  checkBaseUrl,
  oauth2Schema,
  orJsonText,
  pointerSchema,
  toHttpUrl,
} from "./config.ts";
export { type ExchangeResult, type ResponseHead, ResponseTooLarge } from "./exchange.ts";
export {
  checkCredentials,
  checkHeaders,
  customHeaders,
  decodeValue,
  encodeValue,
  FRAMING,
  type HeaderPair,
  headerName,
  isHeaderName,
} from "./headers.ts";
export {
  advanceCursor,
  type CursorRules,
  followsUrls,
  nextCursor,
  nextLink,
  type ReceivedPage,
  textOf,
  valueAt,
} from "./paging.ts";
export { resolvePointer } from "./pointer.ts";
export { basicAuthorization } from "./proxy.ts";
export {
  createSplitter,
  formatOfStream,
  ItemTooLarge,
  type Splitter,
  type StreamFormat,
  type StreamItem,
} from "./splitter.ts";
export { errorForStatus, type HttpResponse, retryAfterMs } from "./status.ts";
export { invalidUrl, parseTarget, type Target } from "./target.ts";
