import type { Diagnostic, UriOptions } from "@mqb/sdk";
import { errors } from "@mqb/sdk";
import { checkTls } from "../check.ts";
import type { TlsConfig } from "../config.ts";

/** The URI schemes of an HTTP API: `NAME` for HTTP, and `NAMEs` and `NAME+https` for HTTPS. */
export function apiSchemes(...names: string[]): UriOptions["schemes"] {
  return names.flatMap((name) => [name, `${name}s`, `${name}+https`]);
}

/** Replaces a scheme from `apiSchemes(...names)` with `http` or `https`. */
export function toHttpUrl(url: string, ...names: string[]): string {
  return url.replace(/^[\w+-]+(?=:\/\/)/, (scheme) => {
    if (names.includes(scheme)) return "http";
    return apiSchemes(...names).includes(scheme) ? "https" : scheme;
  });
}

/** Validates the base URL and `tls` block of an endpoint that uses `HttpClient`. */
export function checkBaseUrl(text: string, tls: TlsConfig | null | undefined): Diagnostic[] {
  const url = URL.parse(text);
  const invalid = (message: string): Diagnostic[] => [
    { level: "error", path: ["url"], code: errors.INVALID_URL.code, message },
  ];
  if (url?.protocol !== "http:" && url?.protocol !== "https:") return invalid("expected an http:// or https:// URL");
  if (url.search !== "" || url.hash !== "") return invalid("the base URL must not have a query or fragment");
  if (tls?.required && url.protocol === "http:") return invalid("tls.required needs an https:// url");
  return [...checkTls(tls, ["tls"], "client")];
}
