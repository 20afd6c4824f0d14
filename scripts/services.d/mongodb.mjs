import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

const USER = { username: "mqb", password: "test-password" };
const NOT_YET_INITIALIZED = 94;

/** @type {import("../services-lib/server.mjs").Server} */
const main = {
  name: "mongodb",
  description: "MongoDB 8, a replica set of one member, with authentication and optional TLS",
  conda: ["mongodb=8.0.23"],
  user: "nobody",
  ports: { main: 27117 },
  async start(runtime) {
    const { ca, certificate, key } = await runtime.certificates();
    const pem = secretFile(runtime, "server.pem", readFileSync(certificate, "utf8") + readFileSync(key, "utf8"));
    const keyFile = secretFile(runtime, "replica.key", "replicasetkey");
    const tls = ["--tlsMode", "allowTLS", "--tlsCertificateKeyFile", pem, "--tlsCAFile", ca];
    await runtime.spawn([
      ...command(runtime),
      ...tls,
      "--tlsAllowConnectionsWithoutCertificates",
      "--keyFile",
      keyFile,
    ]);
  },
  async ready(runtime) {
    await withAdmin(runtime, { auth: USER }, (admin) => requirePrimary(admin, runtime)).catch(() =>
      // Until the first user exists, the server accepts these commands from localhost.
      withAdmin(runtime, {}, async (admin) => {
        await requirePrimary(admin, runtime);
        await admin.command({ createUser: USER.username, pwd: USER.password, roles: ["root"] });
      }),
    );
  },
  env: (runtime) => ({
    MQB_TEST_MONGODB_URL: `mongodb://${USER.username}:${USER.password}@127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...main,
  name: "mongodb-spare",
  description: "A second MongoDB replica set without authentication, for tests that stop, kill and restart it",
  ports: { main: 27118 },
  start: (runtime) => runtime.spawn(command(runtime)),
  ready: (runtime) => withAdmin(runtime, {}, (admin) => requirePrimary(admin, runtime)),
  env: (runtime) => ({ MQB_TEST_MONGODB_SPARE_URL: `mongodb://127.0.0.1:${runtime.ports["main"]}` }),
};

export default [main, spare];

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
function command(runtime) {
  const parameters = [
    "diagnosticDataCollectionEnabled=false",
    "enableTestCommands=1",
    "shutdownTimeoutMillisForSignaledShutdown=0",
  ];
  return [
    ...["mongod", "--replSet", "rs0", "--bind_ip", "127.0.0.1", "--port", `${runtime.ports["main"]}`, "--nounixsocket"],
    ...["--dbpath", runtime.data, "--oplogSize", "256", "--wiredTigerCacheSizeGB", "0.25", "--quiet"],
    ...parameters.flatMap((parameter) => ["--setParameter", parameter]),
  ];
}

/**
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {string} name
 * @param {string} content
 */
function secretFile(runtime, name, content) {
  const path = join(runtime.data, name);
  writeFileSync(path, content, { mode: 0o600 });
  runtime.chown(path);
  return path;
}

/** @typedef {{ command(command: object): Promise<Record<string, unknown>> }} Admin */

/**
 * The conda package has no shell, so this uses the connector's driver.
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {object} options
 * @param {(admin: Admin) => Promise<void>} use
 */
async function withAdmin(runtime, options, use) {
  const { MongoClient } = createRequire(new URL("../../plugins/mongodb/", import.meta.url))("mongodb");
  const url = `mongodb://127.0.0.1:${runtime.ports["main"]}/?directConnection=true&serverSelectionTimeoutMS=1000`;
  const client = new MongoClient(url, options);
  try {
    await use(client.db("admin"));
  } finally {
    await client.close();
  }
}

/**
 * Initiates the replica set if necessary, and rejects until the server is its primary.
 * @param {Admin} admin
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 */
async function requirePrimary(admin, runtime) {
  if ((await admin.command({ hello: 1 }))["isWritablePrimary"]) return;
  await admin.command({ replSetGetStatus: 1 }).catch(async (error) => {
    if (error.code !== NOT_YET_INITIALIZED) throw error;
    const members = [{ _id: 0, host: `127.0.0.1:${runtime.ports["main"]}` }];
    await admin.command({ replSetInitiate: { _id: "rs0", members } });
  });
  throw new Error("not yet the primary");
}
