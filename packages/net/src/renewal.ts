import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { createSecureContext } from "node:tls";
import { describeError, type OpenContext } from "@mqb/core/plugin";
import { Mutex } from "@mqb/sdk";
import type { TlsConfig } from "./config.ts";
import { readTls, type TlsLocation, type TlsMaterial } from "./material.ts";

type Locals = Partial<Pick<OpenContext, "local">>;

/** Kubernetes replaces a link to the directory, which a watch on the files would miss, and sends no signal. */
const POLL_MS = 2000;

/**
 * Calls `apply` whenever the files of a listener's `tls` block differ from the material in use. Invalid files are logged once.
 * @returns A function that stops watching.
 */
export function watchTls(
  tls: TlsConfig,
  location: TlsLocation,
  initial: TlsMaterial,
  context: Pick<OpenContext, "clock" | "log"> & Locals,
  apply: (material: TlsMaterial) => void,
): () => void {
  const { clock, log } = context;
  const checks = checksOf(context);
  const mutex = new Mutex();
  const read = async (file: string | null | undefined): Promise<string> =>
    file ? await readFile(resolve(location.baseDir, file), "utf8").catch(() => "") : "";
  let seen = [initial.ca, initial.cert, initial.key].join();
  const check = (): Promise<void> =>
    mutex.run(async () => {
      const contents = (await Promise.all([tls.ca_file, tls.cert_file, tls.key_file].map(read))).join();
      if (contents === seen) return;
      seen = contents;
      try {
        const material = (await readTls(tls, location))!;
        // Also parses the rest of the chain.
        createSecureContext(material);
        if (!checks.has(check)) return;
        apply(material);
        log.info(`${location.path}: loaded the renewed TLS files`);
      } catch (error) {
        log.warn(`${location.path}: the previous certificate stays in use: ${describeError(error)}`);
      }
    });
  const poll = (): void =>
    void check().then(() => {
      if (checks.has(check)) cancel = clock.timer(POLL_MS, poll);
    });
  let cancel = clock.timer(POLL_MS, poll);
  checks.add(check);
  return () => {
    checks.delete(check);
    cancel();
  };
}

/** Makes all listeners of a bridge check their TLS files now. */
export async function renewCertificates(bridge: Locals): Promise<void> {
  await Promise.all(Array.from(checksOf(bridge), (check) => check()));
}

function checksOf({ local }: Locals): Set<() => Promise<void>> {
  return local?.("tls renewal", () => new Set()) ?? new Set();
}
