import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { fileSink } from "../clients/file.ts";
import { hostPort } from "../clients/kafka.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

const TOPIC = "rows";
const CLIENT_ID = "chaos";

function mqttToFile(name: string, qos: 1 | 2): Pair {
  return {
    name,
    services: ["mosquitto-spare"],
    async open(context) {
      const server = await PrivateServer.start("mosquitto-spare", context);
      const bin = (await server.variables()).get("MQB_TEST_MQTT_BIN")!;
      const common = ["-h", "127.0.0.1", "-p", `${server.address.port}`, "-V", "5", "-q", `${qos}`, "-t", TOPIC];
      const run = (tool: string, ...args: string[]) => promisify(execFile)(join(bin, tool), [...common, ...args]);
      // The broker queues messages only for an existing subscription.
      await run("mosquitto_sub", "-c", "-i", CLIENT_ID, "-E");
      const source = await proxyTo(server.address, context);
      const output = join(context.directory, "out.jsonl");
      const sink = fileSink(output);
      let total = 0;
      return {
        plugins: [pluginDirectory("mqtt")],
        input: { mqtt: { url: `mqtt://${hostPort(source.address)}`, topic: TOPIC, client_id: CLIENT_ID, qos } },
        output: { file: { path: output, format: "raw" } },
        concurrency: 1,
        // The server rewrites its whole database after each change.
        rowScale: 0.2,
        source: {
          async append(rows) {
            const publishing = run("mosquitto_pub", "-l");
            publishing.child.stdin!.end(rows.map((row) => `${row}\n`).join(""));
            await publishing;
            total += rows.length;
          },
          // MQTT has no backlog query. If rows are lost, the run ends when nothing moves any more.
          isEmpty: async () => (await sink.progress()) > 0 && new Set(await sink.readAll()).size >= total,
        },
        sink,
        faults: { source, servers: [server] },
        order: "all",
        allowsDuplicates: true,
      };
    },
  };
}

export const mqttPairs = [mqttToFile("mqtt-file", 1), mqttToFile("mqtt-qos2-file", 2)];
