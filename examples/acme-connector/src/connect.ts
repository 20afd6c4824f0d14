import { readTls, tlsFailure } from "@mqb/net";
import type { ConnectContext } from "@mqb/sdk";
import { Acme } from "./client.ts";
import type { Config } from "./config.ts";

export async function connect(config: Config, { baseDir, path, target }: ConnectContext): Promise<Acme> {
  const tls = await readTls(config.tls, { baseDir, path: `${path}.tls`, role: "client" });
  try {
    return await Acme.connect(config.url, tls);
  } catch (error) {
    throw tlsFailure(error, target, config.tls) ?? error;
  }
}
