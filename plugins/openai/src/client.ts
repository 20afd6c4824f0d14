import { HttpClient, type HttpResponse, resolvePointer } from "@mqb/net/http-client";
import { type ClientOptions, type ErrorCode, errors } from "@mqb/sdk";
import { baseUrl, type CommonConfig } from "./config.ts";

export const client: ClientOptions<CommonConfig, HttpClient> = {
  connect(config, context) {
    const { api_key: key, auth, tls, proxy, request_timeout_ms: timeoutMs } = config;
    const headers = key ? { authorization: `Bearer ${key}` } : {};
    const { path, target } = context;
    return HttpClient.open({ url: baseUrl(config), headers, auth, tls, proxy, timeoutMs, path, target }, context);
  },
  close: (http) => http.close(),
};

/** llama.cpp reports an oversized input with 500 and OpenAI with 429, although no retry can succeed. */
const TOO_LARGE = /input\b.{0,40}\bis too large|^Request too large for|exceeds the available context size/i;

/**
 * Sends a request and returns the parsed response.
 * @param control A request that is known to be valid. Servers also respond with 400 to an unknown model, an invalid
 *   option or an empty balance, so the messages are blamed only if this one succeeds.
 */
export async function post(
  http: HttpClient,
  request: { readonly path: string; readonly body: object; readonly control: object | undefined },
  signal: AbortSignal,
): Promise<unknown> {
  const { path, body, control } = request;
  const send = (json: object) =>
    http.request({
      method: "POST",
      path,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(json),
      signal,
    });
  const response = await send(body);
  const json = parse(response);
  if (response.status < 300 && json === undefined)
    throw errors.UNAVAILABLE({ target: http.target, reason: "the response is not JSON" });
  const error = errorOf(http, response, json);
  if (!error) return json;
  if (error.kind === "permanent" && control) {
    const checked = await send(control);
    const fault = errorOf(http, checked, parse(checked));
    if (fault) throw fault.kind === "permanent" ? http.errorFor(checked, "UNAVAILABLE") : fault;
  }
  throw error;
}

function errorOf(http: HttpClient, response: HttpResponse, json: unknown) {
  const message = resolvePointer(json, "/error/message");
  if (response.status < 300 && message == null) return undefined;
  // A gateway that has already sent its headers reports the upstream status in the body.
  const inner = Number(resolvePointer(json, "/error/code"));
  const upstream = inner >= 400 && inner < 600 ? inner : 400;
  const status = response.status >= 300 ? response.status : upstream;
  let code: ErrorCode | undefined;
  if (typeof message === "string" && TOO_LARGE.test(message)) code = "MESSAGE_TOO_LARGE";
  else if (resolvePointer(json, "/error/code") === "insufficient_quota") code = "PERMISSION_DENIED";
  return http.errorFor({ ...response, status }, code);
}

function parse({ body }: HttpResponse): unknown {
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined;
  }
}
