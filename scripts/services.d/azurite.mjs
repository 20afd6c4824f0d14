import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** Later versions need Node.js 22. */
const VERSION = "3.35.0";
const LIBRARY = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services", `azurite-${VERSION}`);
const MAIN = join(LIBRARY, "node_modules/azurite/dist/src/blob/main.js");
const ACCOUNT = "mqb";
const KEY = "dGVzdA==";

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "azurite",
  about: "Azurite, the Azure Blob Storage emulator; it keeps its data in memory",
  ports: { main: 29010 },
  isInstalled: () => existsSync(MAIN),
  async install(means) {
    if (existsSync(MAIN)) return;
    const draft = `${LIBRARY}.${process.pid}`;
    mkdirSync(draft, { recursive: true });
    try {
      const flags = ["--prefix", draft, "--ignore-scripts", "--no-audit", "--no-fund"];
      const env = /** @type {Record<string, string>} */ (process.env);
      await means.run(["npm", "install", ...flags, `azurite@${VERSION}`], { env, asRoot: true });
      if (!existsSync(MAIN)) renameSync(draft, LIBRARY);
    } finally {
      rmSync(draft, { recursive: true, force: true });
    }
  },
  start(means) {
    const address = ["--blobHost", "127.0.0.1", "--blobPort", `${means.ports["main"]}`];
    const flags = ["--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent"];
    return means.spawn([process.execPath, MAIN, ...address, ...flags], {
      env: { AZURITE_ACCOUNTS: `${ACCOUNT}:${KEY}` },
    });
  },
  async ready(means) {
    await fetch(`http://127.0.0.1:${means.ports["main"]}/`, { signal: AbortSignal.timeout(2000) });
  },
  env: (means) => ({
    MQB_TEST_AZURITE_CONNECTION_STRING: `DefaultEndpointsProtocol=http;AccountName=${ACCOUNT};AccountKey=${KEY};BlobEndpoint=http://127.0.0.1:${means.ports["main"]}/${ACCOUNT}`,
  }),
};
