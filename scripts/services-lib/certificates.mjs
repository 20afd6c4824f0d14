import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { withLock } from "./lock.mjs";

/** @typedef {{ ca: string, certificate: string, key: string }} CertificateFiles */

/**
 * Creates a CA and a server certificate for localhost, 127.0.0.1 and ::1, once per scratch directory and valid for ten
 * years. Clients trust its `ca.pem`.
 * @param {import("./scratch.mjs").ScratchPaths} paths
 * @returns {Promise<CertificateFiles>}
 */
export async function certificates(paths) {
  const folder = join(paths.certificates, "made");
  await withLock(paths.lock("certificates"), 60, async () => {
    if (!existsSync(folder)) generate(folder);
  });
  return filesIn(folder);
}

/**
 * Copies the files for one server. Only its user can read the key, as PostgreSQL requires.
 * @param {CertificateFiles} from
 * @param {string} folder
 * @param {(path: string) => void} chown  makes the server's user the owner
 * @returns {CertificateFiles}
 */
export function copyCertificates(from, folder, chown) {
  const to = filesIn(folder);
  mkdirSync(folder, { recursive: true });
  for (const kind of /** @type {const} */ (["ca", "certificate", "key"])) copyFileSync(from[kind], to[kind]);
  chmodSync(to.key, 0o600);
  for (const path of [folder, ...Object.values(to)]) chown(path);
  return to;
}

/** @param {string} folder */
function filesIn(folder) {
  return { ca: join(folder, "ca.pem"), certificate: join(folder, "server.pem"), key: join(folder, "server.key") };
}

/** @param {string} folder */
function generate(folder) {
  const staging = `${folder}.staging`;
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging);
  writeFileSync(
    join(staging, "server.ext"),
    "subjectAltName=DNS:localhost,IP:127.0.0.1,IP:::1\nextendedKeyUsage=serverAuth,clientAuth\nbasicConstraints=CA:FALSE\n",
  );
  const ec = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  const openssl = (/** @type {string[]} */ ...args) => execFileSync("openssl", args, { cwd: staging, stdio: "pipe" });
  openssl(
    "req",
    "-x509",
    ...ec,
    "-days",
    "3650",
    "-subj",
    "/CN=mqb test authority",
    "-keyout",
    "ca.key",
    "-out",
    "ca.pem",
  );
  openssl("req", ...ec, "-subj", "/CN=localhost", "-keyout", "server.key", "-out", "server.csr");
  openssl(
    ...["x509", "-req", "-in", "server.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days", "3650"],
    ...["-extfile", "server.ext", "-out", "server.pem"],
  );
  renameSync(staging, folder);
}
