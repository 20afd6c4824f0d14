import { API_VERSION, definePlugin } from "@mqb/sdk";
import { fileStore, memoryStore } from "@mqb/state";
import { buffer } from "./buffer/definition.ts";
import { cookieJar } from "./cookie-jar/definition.ts";
import { delay } from "./delay/definition.ts";
import { dlq } from "./dlq/definition.ts";
import { fanout } from "./fanout/definition.ts";
import { filter } from "./filter/definition.ts";
import { id } from "./id/definition.ts";
import { limiter } from "./limiter/definition.ts";
import { memory } from "./memory/definition.ts";
import { metrics } from "./metrics/definition.ts";
import { nullEndpoint } from "./null/definition.ts";
import { pack } from "./pack/definition.ts";
import { randomPanic } from "./random-panic/definition.ts";
import { reader } from "./reader/definition.ts";
import { ref } from "./ref/definition.ts";
import { request } from "./request/definition.ts";
import { response } from "./response/definition.ts";
import { retry } from "./retry/definition.ts";
import { memoryScheme } from "./schemes/memory.ts";
import { staticScheme } from "./schemes/static.ts";
import { fanoutScheme, nullScheme, requestScheme, responseScheme } from "./schemes/structural.ts";
import { switchScheme } from "./schemes/switch.ts";
import { sequence } from "./sequence/definition.ts";
import { staticEndpoint } from "./static/definition.ts";
import { streamBuffer } from "./stream-buffer/definition.ts";
import { switchEndpoint } from "./switch/definition.ts";
import { timeout } from "./timeout/definition.ts";
import { unpack } from "./unpack/definition.ts";
import { weakJoin } from "./weak-join/definition.ts";

/**
 * The components that need no driver: in-process endpoints, error-handling and flow-control middlewares, and state
 * stores.
 */
export default definePlugin({
  name: "@mqb/standard",
  apiVersion: API_VERSION,
  endpoints: {
    memory,
    null: nullEndpoint,
    static: staticEndpoint,
    ref,
    response,
    fanout,
    switch: switchEndpoint,
    request,
    reader,
    sequence,
    stream_buffer: streamBuffer,
  },
  middlewares: {
    retry,
    dlq,
    filter,
    delay,
    metrics,
    pack,
    unpack,
    timeout,
    limiter,
    buffer,
    id,
    weak_join: weakJoin,
    cookie_jar: cookieJar,
    random_panic: randomPanic,
  },
  controlMetadata: [
    { key: "cookie", effect: "adds cookies to the jar", enabledBy: "a cookie_jar middleware", hostileValue: "a=1" },
    { key: "set-cookie", effect: "adds cookies to the jar", enabledBy: "a cookie_jar middleware", hostileValue: "a=1" },
    { key: "correlation_id", effect: "matches a reply to its request", hostileValue: "hostile" },
  ],
  stores: { memory: memoryStore, file: fileStore },
  schemes: {
    memory: memoryScheme,
    null: nullScheme,
    static: staticScheme,
    response: responseScheme,
    fanout: fanoutScheme,
    switch: switchScheme,
    request: requestScheme,
  },
});
