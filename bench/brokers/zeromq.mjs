import { createRequire } from "node:module";

const zmq = createRequire(new URL("../../plugins/zeromq/package.json", import.meta.url))("zeromq");
/** Holds the addresses of the proxy, so that the plain loop inherits them. */
const { env } = process;
/** The connector's default `internal_buffer_size`. */
const HIGH_WATER_MARK = 128;
let proxy;
let running;

/**
 * ZeroMQ has no broker, so a native proxy with an unlimited queue retains the messages.
 * @type {import("../brokers.mjs").Adapter}
 */
export default {
  messages: 450_000,
  async create() {
    proxy = new zmq.Proxy(new zmq.Pull({ receiveHighWaterMark: 0 }), new zmq.Push({ linger: 0 }));
    await proxy.frontEnd.bind("tcp://127.0.0.1:*");
    await proxy.backEnd.bind("tcp://127.0.0.1:*");
    env.MQB_BENCH_FRONT = proxy.frontEnd.lastEndpoint;
    env.MQB_BENCH_BACK = proxy.backEnd.lastEndpoint;
    running = proxy.run();
    return { input: { zeromq: { url: env.MQB_BENCH_BACK } }, output: { zeromq: { url: env.MQB_BENCH_FRONT } } };
  },
  async remove() {
    // The proxy handles the termination only while it is not blocked in a send.
    const discard = new zmq.Pull({ receiveHighWaterMark: 0 });
    discard.connect(env.MQB_BENCH_BACK);
    proxy.terminate();
    await running;
    discard.close();
  },
  async write(_name, batches) {
    const socket = new zmq.Push({ immediate: true, sendHighWaterMark: HIGH_WATER_MARK });
    const destroyed = new Promise((resolve) => socket.events.on("end", resolve));
    socket.connect(env.MQB_BENCH_FRONT);
    for (const batch of batches) for (const payload of batch) await socket.send(["{}", payload]);
    socket.close();
    await destroyed;
  },
  async read(_name, store) {
    const socket = new zmq.Pull({ receiveHighWaterMark: HIGH_WATER_MARK });
    socket.connect(env.MQB_BENCH_BACK);
    for (;;) {
      const payloads = [];
      do payloads.push((await socket.receive())[1]);
      while (payloads.length < 1024 && socket.readable);
      store(payloads);
    }
  },
};
