// usage: node scripts/install-packed.mjs [NPM_OPTION…] TARBALL…
// Runs `npm install` in the current folder, and takes the @mqb packages only from the tarballs of pack.mjs.
//
// npm looks up each dependency between the tarballs in the registry, although it needs none of the answers. That is about
// 50 requests, one after another on a small machine, and each one that fails is retried for 70 s. An empty local registry
// for the scope answers at once. It also keeps a published package from standing in for a missing tarball.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";

const registry = createServer((_, response) => response.writeHead(404).end()).listen(0, "127.0.0.1");
await once(registry, "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (registry.address());

const options = [`--@mqb:registry=http://127.0.0.1:${port}/`, "--prefer-offline", "--no-audit", "--no-fund"];
const npm = spawn("npm", ["install", ...options, ...process.argv.slice(2)], { stdio: "inherit" });
const [code] = await once(npm, "exit");

registry.close();
process.exitCode = code ?? 1;
