// Clients for the benchmarks of a listener. They use plain sockets, because an HTTP client would take as much CPU time as the server.
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** Waits until a started process accepts connections. */
export async function untilListening(server, address) {
  for (;;) {
    server.assertRunning();
    const socket = connect(address);
    const isOpen = await once(socket, "connect").catch(() => false);
    socket.destroy();
    if (isOpen) return;
    await sleep(50);
  }
}

/** Posts each list of JSON bodies on its own connection, one request at a time, and returns the response times in ms. */
export async function post({ host, port }, lists) {
  const head = `POST / HTTP/1.1\r\nhost: ${host}:${port}\r\ncontent-type: application/json\r\ncontent-length: `;
  const times = [];

  async function runConnection(bodies) {
    let next = 0;
    let response = "";
    let sentAt;
    function send() {
      if (next === bodies.length) return socket.destroy();
      const body = bodies[next++];
      sentAt = performance.now();
      socket.write(`${head}${Buffer.byteLength(body)}\r\n\r\n${body}`);
    }
    function receive(length, buffer) {
      response += buffer.toString("latin1", 0, length);
      const match = /^HTTP\/1\.1 (\d+).*?content-length: (\d+).*?\r\n\r\n/is.exec(response);
      if (!match || response.length < match[0].length + Number(match[2])) return;
      if (Number(match[1]) >= 300) return socket.destroy(new Error(response));
      times.push(performance.now() - sentAt);
      response = "";
      send();
    }
    const onread = { buffer: Buffer.alloc(4096), callback: receive };
    const socket = connect({ host, port, noDelay: true, onread }, send);
    await once(socket, "close");
  }

  await Promise.all(lists.map(runConnection));
  const missing = lists.reduce((sum, { length }) => sum + length, 0) - times.length;
  if (missing > 0) throw new Error(`${missing} requests got no response`);
  return times;
}
