import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

const USER = { username: "mqb", password: "test-password" };
const NOT_YET_INITIALIZED = 94;

/** @type {import("../services-frame/server.mjs").Server} */
const main = {
  name: "mongodb",
  about: "MongoDB 8, a replica set of one member, with authentication and optional TLS",
  conda: ["mongodb=8.0.23"],
  user: "nobody",
  ports: { main: 27117 },
  async start(means) {
    const { ca, certificate, key } = await means.certificates();
    const pem = secretFile(means, "server.pem", readFileSync(certificate, "utf8") + readFileSync(key, "utf8"));
    const keyFile = secretFile(means, "replica.key", "replicasetkey");
    const tls = ["--tlsMode", "allowTLS", "--tlsCertificateKeyFile", pem, "--tlsCAFile", ca];
    await means.spawn([...command(means), ...tls, "--tlsAllowConnectionsWithoutCertificates", "--keyFile", keyFile]);
  },
  async ready(means) {
    await withAdmin(means, { auth: USER }, (admin) => requirePrimary(admin, means)).catch(() =>
      // Until the first user exists, the server accepts these commands from localhost.
      withAdmin(means, {}, async (admin) => {
        await requirePrimary(admin, means);
        await admin.command({ createUser: USER.username, pwd: USER.password, roles: ["root"] });
      }),
    );
  },
  env: (means) => ({
    MQB_TEST_MONGODB_URL: `mongodb://${USER.username}:${USER.password}@127.0.0.1:${means.ports["main"]}`,
    MQB_TEST_CA_FILE: means.ca,
  }),
};

/** @type {import("../services-frame/server.mjs").Server} */
const spare = {
  ...main,
  name: "mongodb-spare",
  about: "A second MongoDB replica set without authentication, for tests that stop, kill and restart it",
  ports: { main: 27118 },
  start: (means) => means.spawn(command(means)),
  ready: (means) => withAdmin(means, {}, (admin) => requirePrimary(admin, means)),
  env: (means) => ({ MQB_TEST_MONGODB_SPARE_URL: `mongodb://127.0.0.1:${means.ports["main"]}` }),
};

export default [main, spare];

/** @param {import("../services-frame/server.mjs").Means} means */
function command(means) {
  const parameters = [
    "diagnosticDataCollectionEnabled=false",
    "enableTestCommands=1",
    "shutdownTimeoutMillisForSignaledShutdown=0",
  ];
  return [
    ...["mongod", "--replSet", "rs0", "--bind_ip", "127.0.0.1", "--port", `${means.ports["main"]}`, "--nounixsocket"],
    ...["--dbpath", means.data, "--oplogSize", "256", "--wiredTigerCacheSizeGB", "0.25", "--quiet"],
    ...parameters.flatMap((parameter) => ["--setParameter", parameter]),
  ];
}

/**
 * @param {import("../services-frame/server.mjs").Means} means
 * @param {string} name
 * @param {string} content
 */
function secretFile(means, name, content) {
  const path = join(means.data, name);
  writeFileSync(path, content, { mode: 0o600 });
  means.give(path);
  return path;
}

/** @typedef {{ command(command: object): Promise<Record<string, unknown>> }} Admin */

/**
 * The conda package has no shell, so this uses the connector's driver.
 * @param {import("../services-frame/server.mjs").Means} means
 * @param {object} options
 * @param {(admin: Admin) => Promise<void>} use
 */
async function withAdmin(means, options, use) {
  const { MongoClient } = createRequire(new URL("../../plugins/mongodb/", import.meta.url))("mongodb");
  const url = `mongodb://127.0.0.1:${means.ports["main"]}/?directConnection=true&serverSelectionTimeoutMS=1000`;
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
 * @param {import("../services-frame/server.mjs").Means} means
 */
async function requirePrimary(admin, means) {
  if ((await admin.command({ hello: 1 }))["isWritablePrimary"]) return;
  await admin.command({ replSetGetStatus: 1 }).catch(async (error) => {
    if (error.code !== NOT_YET_INITIALIZED) throw error;
    const members = [{ _id: 0, host: `127.0.0.1:${means.ports["main"]}` }];
    await admin.command({ replSetInitiate: { _id: "rs0", members } });
  });
  throw new Error("not yet the primary");
}
