import { isLoopback, readTls } from "@mqb/net";
import type { ConnectContext, ConnectSettings } from "@mqb/sql";
import type { SslOptions } from "mysql2";
import type { Address } from "./url.ts";

/** TLS options, or `undefined` for plaintext. */
export type Transport = SslOptions | undefined;

/**
 * Returns the transports to try, in order. A `tls` block overrides `ssl-mode`. Without either, TLS is preferred, except
 * on loopback.
 */
export async function transportsTo(
  address: Address,
  settings: ConnectSettings,
  context: ConnectContext,
): Promise<readonly Transport[]> {
  const { host, socket, sslMode } = address;
  const place = { baseDir: context.baseDir, path: `${context.path}.tls`, role: "client" } as const;
  const material = await readTls(settings.tls, place);
  if (material) {
    const { rejectUnauthorized = true } = material as { readonly rejectUnauthorized?: boolean };
    return [{ ...material, verifyIdentity: rejectUnauthorized } as SslOptions];
  }
  const files = {
    ...settings.tls,
    required: true,
    ...(address.sslCa === undefined ? {} : { ca_file: address.sslCa }),
    ...(address.sslCert === undefined ? {} : { cert_file: address.sslCert }),
    ...(address.sslKey === undefined ? {} : { key_file: address.sslKey }),
  };
  const withFiles = async (verify: { rejectUnauthorized: boolean; verifyIdentity: boolean }): Promise<SslOptions> =>
    ({
      ...(await readTls({ ...files, accept_invalid_certs: !verify.rejectUnauthorized }, place)),
      ...verify,
    }) as SslOptions;
  const unchecked = { rejectUnauthorized: false, verifyIdentity: false };
  switch (sslMode) {
    case "DISABLED":
      return [undefined];
    case "REQUIRED":
      return [await withFiles(unchecked)];
    case "VERIFY_CA":
      return [await withFiles({ rejectUnauthorized: true, verifyIdentity: false })];
    case "VERIFY_IDENTITY":
      return [await withFiles({ rejectUnauthorized: true, verifyIdentity: true })];
    default: {
      const encrypted = await withFiles(unchecked);
      const plainFirst = sslMode === undefined && (socket !== undefined || isLoopback(host));
      return plainFirst ? [undefined, encrypted] : [encrypted, undefined];
    }
  }
}
