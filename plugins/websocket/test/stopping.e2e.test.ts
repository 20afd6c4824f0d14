import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { runProcess, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import { TestPeer } from "./support.ts";

const PROGRAM = fileURLToPath(new URL("serving-routes.mjs", import.meta.url));

async function openSocket(port: number, ...written: readonly string[]): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  socket.on("error", () => {});
  await once(socket, "connect");
  for (const text of written) socket.write(text);
  return socket.resume();
}

it("SIGTERM ends a process with open connections: requests complete and WebSockets get 1001", {
  timeout: 120_000,
}, async () => {
  await using child = runProcess({ args: [PROGRAM] });
  const [, wsPort, httpPort] = /serving .*:(\d+) .*:(\d+)$/.exec(await child.line(/^serving /))!;
  const url = `ws://127.0.0.1:${wsPort}`;
  const client = await TestPeer.connect(url);
  const idle = await TestPeer.connect(url);
  // This client is upgraded and then stops reading.
  const stalled = await TestPeer.connect(url);
  stalled.socket.pause();
  const sockets = [
    await openSocket(Number(wsPort)),
    await openSocket(Number(wsPort), "GET / HT"),
    await openSocket(Number(httpPort)),
    await openSocket(Number(httpPort), "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nslow"),
  ];
  const agent = await fetch(`http://127.0.0.1:${httpPort}/`, { method: "POST", body: "kept alive" });
  expect(await agent.text()).toBe("kept alive");

  client.socket.send("a question");
  const pending = fetch(`http://127.0.0.1:${httpPort}/`, { method: "POST", body: "another" });
  await Promise.all([child.line(/^received a question$/), child.line(/^received another$/)]);
  process.kill(child.pid!, "SIGTERM");
  const { code, signal } = await within(child.ended, "the end of the process", 30_000);
  expect([code, signal, child.stderr]).toEqual([0, null, ""]);

  expect(await (await pending).text()).toBe("another");
  expect(await client.texts(1)).toEqual(["a question"]);
  expect([await client.closed, await idle.closed]).toMatchObject([{ code: 1001 }, { code: 1001 }]);
  for (const socket of sockets) socket.destroy();
  stalled.socket.terminate();
});
