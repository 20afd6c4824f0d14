import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mavenLibrary } from "../services-lib/maven.mjs";
import { probe } from "../services-lib/probe.mjs";

const KAFKA = "4.4.0";
const SLF4J = "1.7.36";
const USER = "mqb";
const PASSWORD = "test-password";
/** The users of SASL PLAIN. */
const PLAIN_USERS = {
  [USER]: PASSWORD,
  // Tests restrict this user with ACLs.
  restricted: PASSWORD,
  // The login of Azure Event Hubs.
  $ConnectionString: "Endpoint=sb://test.example/;SharedAccessKeyName=test;SharedAccessKey=q8Zr/Tk2+Lm9xW==",
};
/** Any 16 bytes in base64url. */
const CLUSTER = "MkU3OEVBNTcwNTJENDM2Qg";

const {
  folder: LIBRARY,
  isInstalled,
  install,
} = mavenLibrary("kafka", [
  `org.apache.kafka:kafka_2.13:${KAFKA}`,
  `org.apache.kafka:kafka-tools:${KAFKA}`,
  `org.slf4j:slf4j-simple:${SLF4J}`,
]);

/** @type {import("../services-lib/server.mjs").Server} */
const kafka = {
  ...common(),
  name: "kafka",
  description: "Apache Kafka, one node: open, SASL, TLS, SASL over TLS, TLS with client certificates",
  ports: { main: 28092, controller: 28093, sasl: 28094, tls: 28095, "sasl-tls": 28096, mtls: 28097 },
  // The controller fences a broker whose session expires. If a busy machine pauses for that long, every running test loses
  // its only broker.
  start: (runtime) => startSingleNode(runtime, 45_000),
  env: (runtime) => ({
    MQB_TEST_KAFKA_URL: address(runtime, "main"),
    MQB_TEST_KAFKA_SASL_URL: address(runtime, "sasl"),
    MQB_TEST_KAFKA_TLS_URL: address(runtime, "tls"),
    MQB_TEST_KAFKA_SASL_TLS_URL: address(runtime, "sasl-tls"),
    MQB_TEST_KAFKA_MTLS_URL: address(runtime, "mtls"),
    MQB_TEST_KAFKA_USER: USER,
    MQB_TEST_KAFKA_PASSWORD: PASSWORD,
    MQB_TEST_KAFKA_LIB: LIBRARY,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...common(),
  name: "kafka-spare",
  description: "A second Apache Kafka, for tests that stop, kill and restart it",
  ports: { main: 28192, controller: 28193, sasl: 28194, tls: 28195, "sasl-tls": 28196, mtls: 28197 },
  // A restart waits until the session of the killed broker has expired.
  start: (runtime) => startSingleNode(runtime, 2000),
  env: (runtime) => ({ MQB_TEST_KAFKA_SPARE_URL: address(runtime, "main"), MQB_TEST_KAFKA_LIB: LIBRARY }),
};

const CLUSTER_CONTROLLER_PORT = 28290;

/**
 * A three-broker cluster: `up kafka-quorum kafka-broker-1 kafka-broker-2 kafka-broker-3`. Each node is a separate
 * service so that tests can kill and restart it.
 * @type {import("../services-lib/server.mjs").Server[]}
 */
const cluster = [0, 1, 2, 3].map((node) => ({
  ...common(),
  name: node === 0 ? "kafka-quorum" : `kafka-broker-${node}`,
  description: `${node === 0 ? "The controller" : `Broker ${node}`} of a three-broker Apache Kafka cluster`,
  ports: { main: CLUSTER_CONTROLLER_PORT + node },
  start: (runtime) => launch(runtime, clusterSettings(runtime, node)),
  // ApiVersions: a broker responds once the controller has unfenced it.
  ready: async (runtime) => void (await probe(runtime.ports["main"] ?? 0, request(18, 0), 10)),
  env: (runtime) => (node === 0 ? {} : { [`MQB_TEST_KAFKA_BROKER_${node}_URL`]: address(runtime, "main") }),
}));

export default [kafka, spare, ...cluster];

function common() {
  const packages = ["default-jre-headless", "maven", "openssl"];
  // Startup takes three seconds on an idle machine.
  return { packages, waitSeconds: 120, isInstalled, install, ready };
}

/**
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {number} sessionTimeoutMs How long the broker's registration lasts without a heartbeat.
 */
async function startSingleNode(runtime, sessionTimeoutMs) {
  const settings = await brokerSettings(runtime);
  await launch(runtime, { ...settings, "broker.session.timeout.ms": sessionTimeoutMs });
}

/**
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {Record<string, string | number>} properties
 */
async function launch(runtime, properties) {
  const settings = join(runtime.data, "server.properties");
  const lines = Object.entries(properties).map(([name, value]) => `${name}=${value}`);
  writeFileSync(settings, `${lines.join("\n")}\n`, { mode: 0o600 });
  if (!existsSync(join(runtime.data, "formatted"))) {
    rmSync(join(runtime.data, "logs"), { recursive: true, force: true });
    const scram = [256, 512].map((bits) => `SCRAM-SHA-${bits}=[name=${USER},password=${PASSWORD}]`);
    const users = scram.flatMap((user) => ["--add-scram", user]);
    await runtime.run([
      ...java("-Xmx256m", "-XX:TieredStopAtLevel=1"),
      ...["kafka.tools.StorageTool", "format", "-t", CLUSTER, "-c", settings, ...users],
    ]);
    writeFileSync(join(runtime.data, "formatted"), "");
  }
  const extra = process.env["MQB_SERVICES_JAVA_OPTIONS"]?.split(" ").filter(Boolean) ?? [];
  await runtime.spawn([...java("-Xmx512m", "-Xms256m", ...extra), "kafka.Kafka", settings]);
}

/**
 * Sends FindCoordinator v0 for an unused group, because the coordinator starts last. This also creates the offsets
 * topic.
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 */
async function ready(runtime) {
  const response = await probe(runtime.ports["main"] ?? 0, request(10, 1, text("ready"), Buffer.from([0])), 14);
  const code = response.readInt16BE(12);
  if (code !== 0) throw new Error(`the group coordinator is not ready: error ${code}`);
}

/**
 * @param {number} key
 * @param {number} version
 * @param {readonly Buffer[]} body
 */
function request(key, version, ...body) {
  const head = Buffer.alloc(12);
  head.writeInt16BE(key, 4);
  head.writeInt16BE(version, 6);
  const whole = Buffer.concat([head, text("mqb-ready"), ...body]);
  whole.writeInt32BE(whole.length - 4, 0);
  return whole;
}

/** @param {string} value */
function text(value) {
  const length = Buffer.alloc(2);
  length.writeInt16BE(value.length);
  return Buffer.concat([length, Buffer.from(value)]);
}

/** @param {readonly string[]} options */
function java(...options) {
  const quiet = ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true"];
  return ["java", ...options, "-XX:+UseSerialGC", "-Xshare:auto", ...quiet, "-cp", join(LIBRARY, "*")];
}

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
async function brokerSettings(runtime) {
  const { ca, certificate, key } = await runtime.certificates();
  const identity = join(runtime.data, "identity.pem");
  writeFileSync(identity, readFileSync(key, "utf8") + readFileSync(certificate, "utf8"), { mode: 0o600 });
  const listeners = [
    `PLAINTEXT://${address(runtime, "main")}`,
    `SASL_PLAINTEXT://${address(runtime, "sasl")}`,
    `SSL://${address(runtime, "tls")}`,
    `SASL_SSL://${address(runtime, "sasl-tls")}`,
    `MTLS://${address(runtime, "mtls")}`,
  ].join(",");
  /** @type {Record<string, string | number>} */
  const settings = {
    "process.roles": "broker,controller",
    "node.id": 1,
    "controller.quorum.voters": `1@${address(runtime, "controller")}`,
    listeners: `${listeners},CONTROLLER://${address(runtime, "controller")}`,
    "advertised.listeners": listeners,
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL,MTLS:SSL",
    "log.dirs": join(runtime.data, "logs"),
    "num.partitions": 1,
    "default.replication.factor": 1,
    "min.insync.replicas": 1,
    "auto.create.topics.enable": "false",
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 1000,
    "num.network.threads": 2,
    "num.io.threads": 4,
    "background.threads": 2,
    "num.recovery.threads.per.data.dir": 2,
    "log.cleaner.dedupe.buffer.size": 4 << 20,
    // Compacts topics within seconds.
    "log.cleaner.backoff.ms": 500,
    "broker.heartbeat.interval.ms": 200,
    "controller.quorum.election.timeout.ms": 200,
    "controller.quorum.election.backoff.max.ms": 100,
    "controller.quorum.fetch.timeout.ms": 1000,
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
    // Makes an OAuth session end when its token expires.
    "connections.max.reauth.ms": 3_600_000,
    // Everything is allowed until a test adds an ACL to its own topic or group.
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
  };
  for (const topic of ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"]) {
    settings[`${topic}.num.partitions`] = 1;
    settings[`${topic}.replication.factor`] = 1;
    if (topic !== "offsets.topic") settings[`${topic}.min.isr`] = 1;
  }
  const login = "org.apache.kafka.common.security";
  const users = Object.entries(PLAIN_USERS).map(([name, password]) => `user_${name}="${password}"`);
  for (const listener of ["sasl_plaintext", "sasl_ssl"]) {
    const at = `listener.name.${listener}`;
    settings[`${at}.plain.sasl.jaas.config`] = `${login}.plain.PlainLoginModule required ${users.join(" ")};`;
    // Kafka's built-in validator checks the claims of unsigned JWTs.
    settings[`${at}.oauthbearer.sasl.jaas.config`] =
      `${login}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker" unsecuredValidatorRequiredScope="kafka";`;
    for (const bits of [256, 512])
      settings[`${at}.scram-sha-${bits}.sasl.jaas.config`] = `${login}.scram.ScramLoginModule required;`;
  }
  for (const listener of ["ssl", "sasl_ssl", "mtls"]) {
    const at = `listener.name.${listener}.ssl`;
    settings[`${at}.keystore.type`] = "PEM";
    settings[`${at}.keystore.location`] = identity;
    settings[`${at}.truststore.type`] = "PEM";
    settings[`${at}.truststore.location`] = ca;
    settings[`${at}.client.auth`] = listener === "mtls" ? "required" : "none";
  }
  return settings;
}

/**
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {string} role
 */
function address(runtime, role) {
  return `127.0.0.1:${runtime.ports[role]}`;
}

/**
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 * @param {number} node 0 is the controller
 */
function clusterSettings(runtime, node) {
  const controllerPort = process.env["MQB_SERVICES_KAFKA_QUORUM_PORT"] || CLUSTER_CONTROLLER_PORT;
  return {
    "process.roles": node === 0 ? "controller" : "broker",
    "node.id": node,
    "controller.quorum.voters": `0@127.0.0.1:${controllerPort}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `${node === 0 ? "CONTROLLER" : "PLAINTEXT"}://${address(runtime, "main")}`,
    "log.dirs": join(runtime.data, "logs"),
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "auto.create.topics.enable": "false",
    "group.initial.rebalance.delay.ms": 0,
    "log.cleaner.dedupe.buffer.size": 4 << 20,
  };
}
