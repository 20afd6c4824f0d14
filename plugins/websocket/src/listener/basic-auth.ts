import { createHash, timingSafeEqual } from "node:crypto";

/** Verifies HTTP basic credentials in constant time. Without a login every request is valid. */
export class BasicAuth {
  private readonly expected: Buffer | undefined;

  constructor(login: readonly string[] | null | undefined) {
    this.expected = login ? digest(Buffer.from(login.join(":"))) : undefined;
  }

  check(header: string | undefined): "valid" | "invalid" | "malformed" {
    if (!this.expected) return "valid";
    if (header === undefined) return "invalid";
    const [, encoded] = /^basic +([a-z0-9+/]+={0,2})$/i.exec(header.trim()) ?? [];
    if (encoded === undefined) return /^basic\b/i.test(header.trim()) ? "malformed" : "invalid";
    return timingSafeEqual(digest(Buffer.from(encoded, "base64")), this.expected) ? "valid" : "invalid";
  }
}

function digest(bytes: Buffer): Buffer {
  return createHash("sha256").update(bytes).digest();
}
