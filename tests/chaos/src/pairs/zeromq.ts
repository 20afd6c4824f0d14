import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Router } from "zeromq";
import { fileSource, positionedInput } from "../clients/file.ts";
import { proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

/** `req` is the only socket type that confirms delivery. */
export const fileToZeromq: Pair = {
  name: "file-zeromq",
  services: [],
  async open(context) {
    const peer = new Router({ linger: 0 });
    await peer.bind("tcp://127.0.0.1:*");
    context.defer(() => peer.close());
    const arrived: string[] = [];
    const serve = async (): Promise<void> => {
      for await (const frames of peer) {
        arrived.push(String(frames.pop()));
        await peer.send([...frames, "[]"]);
      }
    };
    void serve();
    const sink = await proxyTo({ host: "127.0.0.1", port: Number(new URL(peer.lastEndpoint!).port) }, context);
    const url = `tcp://${sink.address.host}:${sink.address.port}`;
    const input = join(context.directory, "in.jsonl");

    // The key keeps later messages of that key from passing a request that has timed out.
    const handler = { file: join(context.directory, "forward.mjs"), key: "${payload:key}" };
    await writeFile(handler.file, "export default (message) => message;");

    return {
      plugins: [pluginDirectory("zeromq")],
      input: positionedInput(input),
      output: { zeromq: { url, socket_type: "req", format: "raw", request_timeout_ms: 2000 } },
      handler,
      concurrency: 1,
      rowScale: BROKER_ROW_SCALE,
      source: fileSource(input),
      sink: { progress: async () => arrived.length, readAll: async () => arrived },
      faults: { sink, servers: [] },
      order: "key",
      allowsDuplicates: true,
    };
  },
};
