// usage: node scripts/install-packed.mjs [NPM_OPTION | TARBALL | @mqb/NAME]…
// Runs `npm install` in the current folder, for a packaging test. `@mqb/NAME` stands for the tarballs of that package and of
// its workspace dependencies, which testing/pack-once.ts has packed. Other packages come from npm's cache if it has them.
//
// npm looks up each dependency between the tarballs in the registry, although it needs none of the answers. That is about
// 50 requests, one after another on a small machine, and each one that fails is retried for 70 s. An empty local registry
// for the scope answers at once. It also keeps a published package from standing in for a missing tarball.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { workspacePackages } from "./workspace.mjs";

const tarballFolder = process.env["MQB_TEST_TARBALLS"];
if (!tarballFolder) throw new Error("nothing is packed: add this test file to scripts/testing/pack-once.ts");

const manifests = new Map(workspacePackages().map(({ name, manifest }) => [name, manifest]));
const wanted = new Set(process.argv.slice(2));
const args = [];
// The loop also visits the dependencies that it adds.
for (const argument of wanted) {
  const manifest = manifests.get(argument);
  if (manifest === undefined) {
    args.push(argument);
    continue;
  }

  args.push(join(tarballFolder, `${argument.replace("@mqb/", "mqb-")}-${manifest.version}.tgz`));
  for (const name of Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies })) {
    if (manifests.has(name)) wanted.add(name);
  }
}

const registry = createServer((_, response) => response.writeHead(404).end()).listen(0, "127.0.0.1");
await once(registry, "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (registry.address());

const options = [`--@mqb:registry=http://127.0.0.1:${port}/`, "--prefer-offline", "--no-audit", "--no-fund"];
const npm = spawn("npm", ["install", ...options, ...args], { stdio: "inherit" });
const [code] = await once(npm, "exit");

registry.close();
process.exitCode = code ?? 1;
