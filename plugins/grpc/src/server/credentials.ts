import { ServerCredentials } from "@grpc/grpc-js";
import { readTls, type TlsMaterial } from "@mqb/net";
import type { ConnectContext } from "@mqb/sdk";
import { type Config, parseUrl } from "../config.ts";

/** `ServerCredentials.createSsl` accepts neither cipher suites nor an encrypted key. */
class TlsCredentials extends ServerCredentials {
  constructor(tls: TlsMaterial) {
    super(tls, tls);
  }

  _equals(other: ServerCredentials): boolean {
    return other === this;
  }
}

export async function credentialsOf(config: Config, context: ConnectContext): Promise<ServerCredentials> {
  const location = { baseDir: context.baseDir, path: `${context.path}.tls`, role: "listener" } as const;
  const tls = await readTls({ ...config.tls, required: parseUrl(config).secure }, location);
  return tls ? new TlsCredentials(tls) : ServerCredentials.createInsecure();
}
