import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { probe } from "../services-lib/probe.mjs";

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

const PASSWORD = "test-password";
const COOKIE = "mqb-test-cookie";
const ALL = { configure: ".*", write: ".*", read: ".*" };

/** Loaded at startup, because every `rabbitmqctl` call starts an Erlang VM. */
const DEFINITIONS = {
  vhosts: [{ name: "/" }, { name: "/team a" }],
  users: [
    { name: "mqb", password: PASSWORD, tags: [] },
    { name: "restricted", password: PASSWORD, tags: [] },
    { name: "reader", password: PASSWORD, tags: [] },
    { name: "writer", password: PASSWORD, tags: [] },
    { name: "svc", password: "p@ss#1:%$^/x", tags: [] },
  ],
  permissions: [
    { user: "mqb", vhost: "/", ...ALL },
    { user: "restricted", vhost: "/", configure: "^$", write: "^allowed", read: "^allowed" },
    { user: "reader", vhost: "/", configure: "^$", write: "^$", read: "^allowed" },
    { user: "writer", vhost: "/", configure: "^$", write: "^(amq\\.default$|allowed)", read: "^$" },
    { user: "svc", vhost: "/team a", ...ALL },
  ],
};

/** @type {import("../services-lib/server.mjs").Server} */
const main = {
  ...common("rabbitmq"),
  description: "RabbitMQ 4 with passwords, and with TLS on a second port",
  ports: { main: 25672, tls: 25671, epmd: 25673, distribution: 25674 },
  env: (runtime) => ({
    MQB_TEST_RABBITMQ_URL: `amqp://mqb:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_RABBITMQ_TLS_URL: `amqps://mqb:${PASSWORD}@localhost:${runtime.ports["tls"]}`,
    MQB_TEST_RABBITMQ_CALL: call(runtime),
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...common("rabbitmq-spare"),
  description: "A second RabbitMQ, for tests that restart it or raise its memory alarm",
  ports: { main: 25675, epmd: 25676, distribution: 25677 },
  env: (runtime) => ({
    MQB_TEST_RABBITMQ_SPARE_URL: `amqp://mqb:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_RABBITMQ_SPARE_CALL: call(runtime),
  }),
};

export default [main, spare];

/**
 * Followed by `-a "MODULE FUNCTION [ARGUMENTS]"`, this command calls a function in the server.
 * @param {Runtime} runtime
 */
function call(runtime) {
  return `${runtime.prefix}/lib/erlang/bin/erl_call -c ${COOKIE} -address 127.0.0.1:${runtime.ports["distribution"]}`;
}

/** @param {string} name */
function common(name) {
  return {
    name,
    conda: ["rabbitmq-server=4.2.5"],
    waitSeconds: 120,
    start: (/** @type {Runtime} */ runtime) => start(name, runtime),
    async ready(/** @type {Runtime} */ runtime) {
      // The listener opens after the definitions are loaded, and responds with a method frame.
      const response = await probe(runtime.ports["main"] ?? 0, "AMQP\x00\x00\x09\x01");
      if (response[0] !== 1) throw new Error("the response is not connection.start");
    },
  };
}

/**
 * @param {string} name
 * @param {Runtime} runtime
 */
async function start(name, runtime) {
  const { data, ports } = runtime;
  const write = (/** @type {string} */ file, /** @type {string} */ content) => {
    const path = join(data, file);
    writeFileSync(path, content);
    runtime.chown(path);
    return path;
  };
  const settings = [
    `listeners.tcp.1 = 127.0.0.1:${ports["main"]}`,
    "definitions.import_backend = local_filesystem",
    `definitions.local.path = ${write("definitions.json", JSON.stringify(DEFINITIONS))}`,
    "max_message_size = 2097152",
    "log.connection.level = error",
  ];
  if (ports["tls"]) {
    const { ca, certificate, key } = await runtime.certificates();
    settings.push(
      `listeners.ssl.1 = 127.0.0.1:${ports["tls"]}`,
      `ssl_options.cacertfile = ${ca}`,
      `ssl_options.certfile = ${certificate}`,
      `ssl_options.keyfile = ${key}`,
    );
  }
  await runtime.spawn(["epmd", "-port", `${ports["epmd"]}`, "-address", "127.0.0.1"], { role: "epmd" });
  const erlang = `-setcookie ${COOKIE} -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}`;
  await runtime.spawn([join(runtime.prefix, "lib/rabbitmq/sbin/rabbitmq-server")], {
    env: {
      ERL_EPMD_PORT: `${ports["epmd"]}`,
      ERL_EPMD_ADDRESS: "127.0.0.1",
      RABBITMQ_CONF_ENV_FILE: "/nonexistent",
      RABBITMQ_CONFIG_FILE: write("rabbitmq.conf", `${settings.join("\n")}\n`),
      RABBITMQ_DIST_PORT: `${ports["distribution"]}`,
      RABBITMQ_ENABLED_PLUGINS_FILE: write("plugins", "[].\n"),
      RABBITMQ_LOG_BASE: join(data, "log"),
      RABBITMQ_LOGS: "-",
      RABBITMQ_MNESIA_BASE: join(data, "database"),
      RABBITMQ_NODENAME: `${name}@localhost`,
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `${erlang} -rabbit channel_tick_interval 500 +sbwt none +sbwtdcpu none +sbwtdio none +S 2:2`,
      // Makes the script exec the VM, so that signals reach it.
      RUNNING_UNDER_SYSTEMD: "true",
    },
  });
}
