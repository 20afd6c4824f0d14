import { checkTls } from "@mqb/net";
import { parseListenAddress } from "@mqb/net/http-listener";
import { type CheckContext, checkTrust, type Diagnostic, isMqbError, type Side } from "@mqb/sdk";
import type { HttpConfig } from "./config.ts";
import { parseTarget } from "./sink/target.ts";
import { checkStreamable } from "./source/streamable.ts";
import { encodeValue, FRAMING } from "./wire/headers.ts";

export function checkHttp(config: HttpConfig, { side }: CheckContext): Diagnostic[] {
  const role = side === "input" ? "listener" : "client";
  return [
    ...(side === "input" ? checkInput(config) : checkOutput(config)),
    ...checkTls(config.tls, ["tls"], role),
    ...checkHeaders(config, side),
  ];
}

function checkInput(config: HttpConfig): Diagnostic[] {
  const diagnostics = diagnose("url", () => parseListenAddress(config.url));
  diagnostics.push(...diagnose("receive_streamable", () => checkStreamable(config)));
  // A webhook signature does not count, because it covers only the body.
  const authenticated = Boolean(config.basic_auth ?? (config.tls?.required && config.tls.ca_file));
  const remedy = "set basic_auth, or require client certificates with tls.ca_file";
  diagnostics.push(...checkTrust({ trusted: config.trust_metadata, authenticated }, remedy));
  if (config.workers > 0) {
    diagnostics.push({
      level: "note",
      path: ["workers"],
      code: "MQB_HTTP_WORKERS",
      message: `"workers" has no effect: one thread serves all connections`,
      hint: "for more cores start several processes that share the port: MQ_BRIDGE_HTTP_REUSEPORT",
    });
  }
  if (config.tls?.required !== true && /^https:/i.test(config.url)) {
    diagnostics.push({
      level: "error",
      path: ["url"],
      code: "MQB_HTTP_TLS",
      message: `"url" begins with https://, but TLS is not enabled`,
      hint: "set tls.required, cert_file and key_file",
    });
  }
  return diagnostics;
}

function checkOutput(config: HttpConfig): Diagnostic[] {
  const diagnostics = diagnose("url", () => parseTarget(config.url));
  const hasHeader = Object.keys(config.custom_headers ?? {}).some((name) => name.toLowerCase() === "authorization");
  if (config.oauth2 && (config.basic_auth || hasHeader)) {
    const message = `"oauth2" cannot be combined with "basic_auth" or an Authorization header in "custom_headers"`;
    diagnostics.push({
      level: "error",
      path: ["oauth2"],
      code: "MQB_HTTP_HEADER",
      message,
      hint: "remove one of them",
    });
  }
  const method = config.method?.toUpperCase();
  if (method === "CONNECT" || method === "TRACE") {
    diagnostics.push({
      level: "error",
      path: ["method"],
      code: "MQB_HTTP_METHOD",
      message: `requests are not sent with the method ${method}`,
    });
  }
  return diagnostics;
}

function checkHeaders(config: HttpConfig, side: Side): Diagnostic[] {
  return Object.entries(config.custom_headers ?? {}).flatMap(([name, value]): Diagnostic[] => {
    const isDuplicate = name.toLowerCase() === "authorization" && side === "output" && config.basic_auth != null;
    if (isDuplicate) {
      const message = `"basic_auth" and the header "${name}" of custom_headers are both credentials`;
      const hint = "remove one of them";
      return [{ level: "error", path: ["custom_headers", name], code: "MQB_HTTP_HEADER", message, hint }];
    }
    const framing = FRAMING.has(name.toLowerCase()) || name.toLowerCase() === "host";
    if (!framing && encodeValue(value) !== undefined) return [];
    const reason = framing ? "is set by the connection itself" : "has a value with a line break or control character";
    const message = `the header "${name}" of custom_headers ${reason}`;
    return [{ level: "error", path: ["custom_headers", name], code: "MQB_HTTP_HEADER", message }];
  });
}

function diagnose(field: string, read: () => unknown): Diagnostic[] {
  try {
    read();
    return [];
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const { code, message, hint } = error;
    return [{ level: "error", path: [field], code, message, ...(hint === undefined ? {} : { hint }) }];
  }
}
