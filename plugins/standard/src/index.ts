import { API_VERSION, definePlugin } from "@mqb/sdk";
import { fileStore, memoryStore } from "@mqb/state";
import { buffer } from "./buffer.ts";
import { cookieJar } from "./cookie-jar.ts";
import { delay } from "./delay.ts";
import { dlq } from "./dlq.ts";
import { fanout } from "./fanout.ts";
import { filter } from "./filter/definition.ts";
import { id } from "./id.ts";
import { keys } from "./keys.ts";
import { last } from "./last.ts";
import { limiter } from "./limiter.ts";
import { memory } from "./memory/definition.ts";
import { metrics } from "./metrics.ts";
import { nullEndpoint } from "./null.ts";
import { pack } from "./pack.ts";
import { randomPanic } from "./random-panic.ts";
import { reader } from "./reader.ts";
import { ref } from "./ref.ts";
import { request } from "./request.ts";
import { response } from "./response.ts";
import { retry } from "./retry.ts";
import { retryPlanner } from "./route-retry/planner.ts";
import {
  fanoutScheme,
  memoryScheme,
  nullScheme,
  requestScheme,
  responseScheme,
  staticScheme,
  switchScheme,
} from "./schemes.ts";
import { sequence } from "./sequence/definition.ts";
import { staticEndpoint } from "./static.ts";
import { streamBuffer } from "./stream-buffer.ts";
import { switchEndpoint } from "./switch.ts";
import { timeout } from "./timeout.ts";
import { unpack } from "./unpack/definition.ts";
import { weakJoin } from "./weak-join/definition.ts";

export type * from "./config-types.ts";
export { errors } from "./errors.ts";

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
    last,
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
  services: { keys, retry: retryPlanner },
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
