import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { probe } from "../services-lib/probe.mjs";

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */
/** @typedef {import("../services-lib/server.mjs").Server} Server */

const USER = "admin";
const PASSWORD = "test-password";
const conda = ["mosquitto=2.0.20"];

/** @type {Server} */
const main = {
  name: "mosquitto",
  description: "Mosquitto 2 with a password, an ACL file, and TLS on a second port",
  conda,
  user: "nobody",
  ports: { main: 21893, tls: 21894 },
  async start(runtime) {
    const { ca, certificate, key } = await runtime.certificates();
    const [passwords, acl] = [join(runtime.data, "passwords"), join(runtime.data, "acl")];
    rmSync(passwords, { force: true });
    await runtime.run(["mosquitto_passwd", "-b", "-c", passwords, USER, PASSWORD]);
    for (const user of ["reader", "writer"]) await runtime.run(["mosquitto_passwd", "-b", passwords, user, PASSWORD]);
    const rules = [
      // The minimal permissions in the README of the plugin.
      "user reader\ntopic read restricted/#",
      "user writer\ntopic write restricted/#",
      // To revoke a permission of the last user, a test adds a `topic deny` line and sends SIGHUP.
      `user ${USER}\ntopic readwrite #\ntopic readwrite $share/#\n`,
    ];
    writeFileSync(acl, rules.join("\n"), { mode: 0o600 });
    runtime.chown(acl);
    await start(runtime, [
      `password_file ${passwords}`,
      `acl_file ${acl}`,
      `pid_file ${join(runtime.data, "pid")}`,
      "max_packet_size 4194304",
      `listener ${runtime.ports["main"]} 127.0.0.1`,
      `listener ${runtime.ports["tls"]} 127.0.0.1`,
      `cafile ${ca}`,
      `certfile ${certificate}`,
      `keyfile ${key}`,
    ]);
  },
  ready,
  env: (runtime) => ({
    MQB_TEST_MQTT_URL: `mqtt://127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_MQTT_TLS_URL: `mqtts://localhost:${runtime.ports["tls"]}`,
    MQB_TEST_MQTT_USERNAME: USER,
    MQB_TEST_MQTT_PASSWORD: PASSWORD,
    MQB_TEST_MQTT_DATA: runtime.data,
    MQB_TEST_MQTT_BIN: join(runtime.prefix, "bin"),
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {Server} */
const spare = {
  name: "mosquitto-spare",
  description: "A persistent Mosquitto without passwords, for tests that stop, kill and restart it",
  conda,
  user: "nobody",
  ports: { main: 21895 },
  start: (runtime) =>
    start(runtime, [
      "allow_anonymous true",
      "persistence true",
      `persistence_location ${runtime.data}/`,
      // Rewrites the database after every change, so keep queues short. By default a SIGKILL loses 30 minutes.
      "autosave_on_changes true",
      "autosave_interval 1",
      `listener ${runtime.ports["main"]} 127.0.0.1`,
    ]),
  ready,
  env: (runtime) => ({
    MQB_TEST_MQTT_SPARE_URL: `mqtt://127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_MQTT_BIN: join(runtime.prefix, "bin"),
  }),
};

/** @type {Server} */
const websocket = {
  name: "mosquitto-ws",
  description: "Mosquitto with a password on a WebSocket port, a TLS WebSocket port and a plain one",
  // The build of conda-forge has no WebSocket support.
  packages: ["mosquitto"],
  user: "nobody",
  ports: { main: 26483, ws: 26481, wss: 26482 },
  async start(runtime) {
    const { ca, certificate, key } = await runtime.certificates();
    const passwords = join(runtime.data, "passwords");
    rmSync(passwords, { force: true });
    await runtime.run(["mosquitto_passwd", "-b", "-c", passwords, USER, PASSWORD]);
    await start(runtime, [
      `password_file ${passwords}`,
      `listener ${runtime.ports["main"]} 127.0.0.1`,
      ...websocketListener(runtime.ports["ws"]),
      ...websocketListener(runtime.ports["wss"]),
      `cafile ${ca}`,
      `certfile ${certificate}`,
      `keyfile ${key}`,
    ]);
  },
  ready,
  env: (runtime) => ({
    MQB_TEST_MQTT_WS_URL: `ws://127.0.0.1:${runtime.ports["ws"]}/mqtt`,
    MQB_TEST_MQTT_WSS_URL: `wss://localhost:${runtime.ports["wss"]}/mqtt`,
    MQB_TEST_MQTT_USERNAME: USER,
    MQB_TEST_MQTT_PASSWORD: PASSWORD,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

export default [main, spare, websocket];

/** @param {number | undefined} port */
function websocketListener(port) {
  return [`listener ${port} 127.0.0.1`, "protocol websockets", "socket_domain ipv4"];
}

/**
 * @param {Runtime} runtime
 * @param {string[]} settings
 */
function start(runtime, settings) {
  const file = join(runtime.data, "mosquitto.conf");
  const common = [
    // By default Mosquitto silently discards messages once 1,000 are queued for a subscriber.
    "max_queued_messages 0",
    "max_inflight_messages 100",
    "set_tcp_nodelay true",
    "log_dest stderr",
    "log_type error",
    "log_type warning",
    "log_type notice",
  ];
  writeFileSync(file, [...common, ...settings, ""].join("\n"));
  runtime.chown(file);
  return runtime.spawn([join(runtime.prefix, "sbin", "mosquitto"), "-c", file]);
}

/**
 * Sends an anonymous MQTT 3.1.1 CONNECT and expects a CONNACK, which may be a refusal.
 * @param {Runtime} runtime
 */
async function ready(runtime) {
  const response = await probe(runtime.ports["main"] ?? 0, Buffer.from("100c00044d5154540402003c0000", "hex"), 4);
  if (response[0] !== 0x20) throw new Error(`unexpected response ${response.toString("hex")}`);
}
