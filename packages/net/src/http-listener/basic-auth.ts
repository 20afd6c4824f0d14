import { createHash, timingSafeEqual } from "node:crypto";
import { readBase64 } from "@mqb/sdk/tables";

/** Checks an `Authorization` header. `malformed` means that its Basic credentials cannot be decoded. */
export type BasicAuth = (header: string | undefined) => "valid" | "invalid" | "malformed";

/** The `WWW-Authenticate` header of a 401 response. */
export const BASIC_CHALLENGE = 'Basic realm="mqb", charset="UTF-8"';

/** Creates a constant-time check of `[user, password]`. */
export function basicAuth(credentials: readonly string[]): BasicAuth {
  const expected = digest(Buffer.from(credentials.join(":")));
  return (header) => {
    const encoded = /^basic +(.*)$/i.exec(header ?? "")?.[1]?.trim();
    if (encoded === undefined) return "invalid";
    const decoded = readBase64(encoded);
    if (!decoded?.includes(":")) return "malformed";
    return timingSafeEqual(digest(decoded), expected) ? "valid" : "invalid";
  };
}

function digest(bytes: Uint8Array): Buffer {
  return createHash("sha256").update(bytes).digest();
}
