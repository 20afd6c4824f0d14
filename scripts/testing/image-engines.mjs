import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { run } from "../bootstrap.mjs";
import { installPackages } from "../services-lib/apt.mjs";
import { root } from "../workspace.mjs";

const DOCKERFILE = "deploy/Dockerfile";

/**
 * @typedef {object} Image
 * @property {string} description How it was built.
 * @property {(args: string[]) => [string, string[]]} command The program and arguments that run the image on the host's
 *   network. Without `args`, it runs its default command. `/data` is kept between runs.
 * @property {() => void} remove
 */

/**
 * Builds the image with Docker if an engine is running. Otherwise it uses buildah, which needs root on Debian.
 * @param {string} scratch A folder that the caller deletes.
 * @param {string[]} volumes Mounts of every run, as `SOURCE:TARGET:OPTIONS`.
 * @returns {Image}
 */
export function buildImage(scratch, volumes) {
  const options = ["--network=host", ...volumes.map((volume) => `--volume=${volume}`)];
  const hasDocker = spawnSync("docker", ["info"]).status === 0;
  return hasDocker ? buildWithDocker(options) : buildWithBuildah(scratch, options);
}

/**
 * @param {string[]} options
 * @returns {Image}
 */
function buildWithDocker(options) {
  const name = `mqb-test-${process.pid}`;
  run("docker", ["build", "--file", DOCKERFILE, "--tag", name, "."], process.env);
  return {
    description: "built by Docker",
    command: (args) => ["docker", ["run", "--rm", `--volume=${name}:/data`, ...options, name, ...args]],
    remove() {
      run("docker", ["volume", "rm", "--force", name], process.env);
      run("docker", ["image", "rm", name], process.env);
    },
  };
}

/**
 * The chroot isolation and the vfs driver also work inside a container.
 * @param {string} scratch
 * @param {string[]} options
 * @returns {Image}
 */
function buildWithBuildah(scratch, options) {
  installPackages(["buildah", "crun", "debootstrap", "procps"], (line) => process.stdout.write(`${line}\n`));
  const storage = ["--storage-driver=vfs", `--root=${scratch}/storage`, `--runroot=${scratch}/run`];
  const buildah = (/** @type {string[]} */ ...args) =>
    execFileSync("buildah", [...storage, ...args], { encoding: "utf8" }).trim();

  const base = createBaseImage(scratch, buildah);
  const build = ["build", "--isolation=chroot", "--pull-never", "--file", DOCKERFILE, "--tag", "mqb", "."];
  run("buildah", [...storage, ...build], process.env);

  // `buildah run` applies the image's user, directory and variables, but not its entry point and command.
  const { Entrypoint, Cmd } = JSON.parse(buildah("inspect", "--type=image", "mqb")).OCIv1.config;
  const container = buildah("from", "--pull-never", "mqb");
  const prefix = [...storage, "run", "--isolation=chroot", ...options, container, "--", ...Entrypoint];
  return {
    description: `built by buildah on a stand-in for ${base}`,
    command: (args) => ["buildah", [...prefix, ...(args.length > 0 ? args : Cmd)]],
    remove: () => void buildah("rm", container),
  };
}

/**
 * Creates a stand-in for the Dockerfile's base image from the same releases of Debian and Node.js, so that the job needs no
 * container registry.
 * @param {string} scratch
 * @param {(...args: string[]) => string} buildah
 * @returns {string} The name of the base image.
 */
function createBaseImage(scratch, buildah) {
  const dockerfile = readFileSync(join(root, DOCKERFILE), "utf8");
  const [, name, nodeVersion, release] = /^FROM (node:(\d+)-(\w+)-slim)$/m.exec(dockerfile) ?? [];
  if (!name || !release) throw new Error(`${DOCKERFILE} is not based on node:VERSION-RELEASE-slim`);

  const files = join(scratch, "base");
  run("debootstrap", ["--variant=minbase", release, files], process.env);
  run("chroot", [files, "useradd", "--uid=1000", "--create-home", "node"], process.env);
  const tools = [`node@${nodeVersion}`, "npm@11"];
  run("npm", ["install", "--no-audit", "--no-fund", "--prefix", `${files}/usr/local/lib`, ...tools], process.env);
  for (const tool of ["node", "npm"]) symlinkSync(`../lib/node_modules/.bin/${tool}`, `${files}/usr/local/bin/${tool}`);

  const variables = ["--env=PATH=/usr/local/bin:/usr/bin:/bin"];
  // Behind a proxy, the build needs the same certificate authorities as the host.
  const certificates = process.env["NODE_EXTRA_CA_CERTS"];
  if (certificates) {
    cpSync(certificates, `${files}/etc/extra-ca.pem`, { dereference: true });
    variables.push("--env=NODE_EXTRA_CA_CERTS=/etc/extra-ca.pem");
  }

  const container = buildah("from", "scratch");
  buildah("add", container, files, "/");
  buildah("config", ...variables, container);
  buildah("commit", "--rm", container, name);
  return name;
}
