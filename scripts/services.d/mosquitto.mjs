import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ask } from "../services-frame/probe.mjs";

/** @typedef {import("../services-frame/server.mjs").Means} Means */
/** @typedef {import("../services-frame/server.mjs").Server} Server */

const USER = "admin";
const PASSWORD = "test-password";
const conda = ["mosquitto=2.0.20"];

/** @type {Server} */
const main = {
  name: "mosquitto",
  about: "Mosquitto 2 with a password, an ACL file, and TLS on a second port",
  conda,
  user: "nobody",
  ports: { main: 21893, tls: 21894 },
  async start(means) {
    const { ca, certificate, key } = await means.certificates();
    const [passwords, acl] = [join(means.data, "passwords"), join(means.data, "acl")];
    rmSync(passwords, { force: true });
    await means.run(["mosquitto_passwd", "-b", "-c", passwords, USER, PASSWORD]);
    // To revoke a permission, a test adds a `topic deny` line and sends SIGHUP.
    writeFileSync(acl, `user ${USER}\ntopic readwrite #\ntopic readwrite $share/#\n`, { mode: 0o600 });
    means.give(acl);
    await start(means, [
      `password_file ${passwords}`,
      `acl_file ${acl}`,
      `pid_file ${join(means.data, "pid")}`,
      "max_packet_size 4194304",
      `listener ${means.ports["main"]} 127.0.0.1`,
      `listener ${means.ports["tls"]} 127.0.0.1`,
      `cafile ${ca}`,
      `certfile ${certificate}`,
      `keyfile ${key}`,
    ]);
  },
  ready,
  env: (means) => ({
    MQB_TEST_MQTT_URL: `mqtt://127.0.0.1:${means.ports["main"]}`,
    MQB_TEST_MQTT_TLS_URL: `mqtts://localhost:${means.ports["tls"]}`,
    MQB_TEST_MQTT_USERNAME: USER,
    MQB_TEST_MQTT_PASSWORD: PASSWORD,
    MQB_TEST_MQTT_DATA: means.data,
    MQB_TEST_MQTT_BIN: join(means.prefix, "bin"),
    MQB_TEST_CA_FILE: means.ca,
  }),
};

/** @type {Server} */
const spare = {
  name: "mosquitto-spare",
  about: "A persistent Mosquitto without passwords, for tests that stop, kill and restart it",
  conda,
  user: "nobody",
  ports: { main: 21895 },
  start: (means) =>
    start(means, [
      "allow_anonymous true",
      "persistence true",
      `persistence_location ${means.data}/`,
      // Rewrites the database after every change, so keep queues short. By default a SIGKILL loses 30 minutes.
      "autosave_on_changes true",
      "autosave_interval 1",
      `listener ${means.ports["main"]} 127.0.0.1`,
    ]),
  ready,
  env: (means) => ({
    MQB_TEST_MQTT_SPARE_URL: `mqtt://127.0.0.1:${means.ports["main"]}`,
    MQB_TEST_MQTT_BIN: join(means.prefix, "bin"),
  }),
};

export default [main, spare];

/**
 * @param {Means} means
 * @param {string[]} settings
 */
function start(means, settings) {
  const file = join(means.data, "mosquitto.conf");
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
  means.give(file);
  return means.spawn(["mosquitto", "-c", file]);
}

/**
 * Sends an anonymous MQTT 3.1.1 CONNECT and expects a CONNACK, which may be a refusal.
 * @param {Means} means
 */
async function ready(means) {
  const response = await ask(means.ports["main"] ?? 0, Buffer.from("100c00044d5154540402003c0000", "hex"), 4);
  if (response[0] !== 0x20) throw new Error(`unexpected response ${response.toString("hex")}`);
}
