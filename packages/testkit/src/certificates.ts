import { fileURLToPath } from "node:url";

/** PEM files of a test CA and its certificates. The keys are public; use them only in tests. */
export interface TestCertificates {
  readonly ca: string;
  /** An unrelated CA that signed none of the certificates. */
  readonly otherCa: string;
  /** For localhost, 127.0.0.1 and ::1. */
  readonly server: Identity;
  /** For a name that is not localhost. */
  readonly otherName: Identity;
  /** An expired certificate for localhost. */
  readonly expired: Identity;
  readonly client: Identity;
  /** The key of `client`, encrypted with `keyPassword`. */
  readonly encryptedKey: string;
  readonly keyPassword: string;
}

interface Identity {
  readonly cert: string;
  readonly key: string;
}

/** Returns the paths of the certificates bundled with this package. */
export function testCertificates(): TestCertificates {
  return {
    ca: file("ca.pem"),
    otherCa: file("other-ca.pem"),
    server: identity("server"),
    otherName: identity("other-name"),
    expired: identity("expired"),
    client: identity("client"),
    encryptedKey: file("client-encrypted.key"),
    keyPassword: "test-password",
  };
}

function identity(name: string): Identity {
  return { cert: file(`${name}.pem`), key: file(`${name}.key`) };
}

function file(name: string): string {
  return fileURLToPath(new URL(`../pem/${name}`, import.meta.url));
}
