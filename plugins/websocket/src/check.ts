import { checkTls } from "@mqb/net";
import { type CheckContext, checkTrust, type Diagnostic, errors, isMqbError } from "@mqb/sdk";
import { isClientSource, listenAddress, serverUrl } from "./address.ts";
import type { WebSocketSettings } from "./config.ts";

export function check(config: WebSocketSettings, { side }: CheckContext): readonly Diagnostic[] {
  try {
    if (side === "output") return checkClient(config);
    return isClientSource(config) ? checkClientSource(config) : checkListener(config);
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const { code, message, hint } = error;
    return [{ level: "error", path: ["url"], code, message, ...(hint && { hint }) }];
  }
}

function checkClient({ url, tls }: WebSocketSettings): readonly Diagnostic[] {
  return checkTls(serverUrl(url).secure ? { ...tls, required: true } : tls, ["tls"], "client");
}

function checkClientSource(config: WebSocketSettings): readonly Diagnostic[] {
  const hint = "put the path and credentials in the url, or set connect: false to listen";
  const misplaced = (
    ["path", "basic_auth", "max_connections", "max_buffered_bytes", "trust_metadata", "allowed_origins"] as const
  )
    .filter((name) => config[name] != null && config[name] !== false)
    .map((name) => invalid(name, `${name} applies to a listener, but this input connects to a server`, hint));
  return [...checkClient(config), ...misplaced];
}

function checkListener(config: WebSocketSettings): readonly Diagnostic[] {
  const { url, tls, path, first_message } = config;
  const address = listenAddress(url);
  const diagnostics = [...checkTls(address.scheme === "wss" ? { ...tls, required: true } : tls, ["tls"], "listener")];
  const isSecure = address.scheme === "wss" || tls?.required === true;
  const authenticated = Boolean(config.basic_auth ?? (isSecure && tls?.ca_file));
  const remedy = "set basic_auth, or require client certificates with tls.ca_file";
  diagnostics.push(...checkTrust({ trusted: config.trust_metadata, authenticated }, remedy));
  if (address.path !== undefined && path)
    diagnostics.push(invalid("path", `the address "${url}" already contains a path`, "remove one of the two paths"));
  if (first_message != null)
    diagnostics.push(
      invalid("first_message", "first_message applies to a client, but this input listens", "set connect: true"),
    );
  return diagnostics;
}

function invalid(name: string, message: string, hint: string): Diagnostic {
  return { level: "error", path: [name], code: errors.INVALID_CONFIG.code, message, hint };
}
