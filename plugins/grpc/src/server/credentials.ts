import { ServerCredentials } from "@grpc/grpc-js";
import { readTls, type TlsMaterial } from "@mqb/net";
import { watchTls } from "@mqb/net/unstable";
import type { ConnectContext } from "@mqb/sdk";
import { type Config, parseUrl } from "../config.ts";

/** `ServerCredentials.createSsl` accepts neither cipher suites nor an encrypted key, and cannot be renewed. */
class TlsCredentials extends ServerCredentials {
  constructor(tls: TlsMaterial) {
    super(tls, tls);
  }

  renew(tls: TlsMaterial): void {
    this.updateSecureContextOptions(tls);
  }

  _equals(other: ServerCredentials): boolean {
    return other === this;
  }
}

export interface Credentials {
  readonly value: ServerCredentials;
  /** Renews the certificate until the returned function is called. */
  readonly watch?: () => () => void;
}

export async function credentialsOf(config: Config, context: ConnectContext): Promise<Credentials> {
  const location = { baseDir: context.baseDir, path: `${context.path}.tls`, role: "listener" } as const;
  const block = { ...config.tls, required: parseUrl(config).secure };
  const tls = await readTls(block, location);
  if (!tls) return { value: ServerCredentials.createInsecure() };
  const value = new TlsCredentials(tls);
  return { value, watch: () => watchTls(block, location, tls, context, (renewed) => value.renew(renewed)) };
}
