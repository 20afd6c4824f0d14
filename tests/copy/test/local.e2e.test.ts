import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { eventually, freePort } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { WebSocketServer } from "ws";
import { createShell, recipe } from "./shell.ts";

const spool = recipe("connectors/dir-spool");
const sled = recipe("connectors/sled");
const grpc = recipe("connectors/grpc");
const zeromq = recipe("connectors/zeromq");
const websocket = recipe("connectors/websocket");
const ORDERS = ['{"id":1}', '{"id":2}'];

async function shellWithOrders() {
  const shell = await createShell();
  writeFileSync(shell.dir.file("orders.jsonl"), `${ORDERS.join("\n")}\n`);
  return shell;
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  return once(socket, "connect")
    .then(() => true)
    .catch(() => false)
    .finally(() => socket.destroy());
}

it.each([
  ["ws://0.0.0.0", "orders.jsonl ws:", websocket],
  ["server_mode", "orders.jsonl grpc:", grpc],
  ["bind=true", "orders.jsonl zeromq:", zeromq],
])("receives with %s what the other command sends", async (receive, send, command) => {
  const { start, succeed } = await shellWithOrders();
  const port = await freePort();
  const receiver = start(command(receive).replace("9000", String(port)));
  await eventually(() => isListening(port), "the receiver listens", 30_000);
  await succeed(command(send).replace("9000", String(port)));
  for (const order of ORDERS) await receiver.line(new RegExp(order.slice(1, -1)));
  expect(await receiver.kill("SIGTERM")).toMatchObject({ code: 0 });
  expect(receiver.stdout.trimEnd().split("\n").sort()).toEqual(ORDERS);
});

it("connects to a local WebSocket server instead of listening", async () => {
  const port = await freePort();
  const server = new WebSocketServer({ host: "127.0.0.1", port, path: "/feed" });
  onTestFinished(() => server.close());
  server.on("connection", (socket) => socket.on("message", (request: Buffer) => socket.send(`got ${request}`)));
  const handshakes: unknown[] = [];
  server.on("connection", (_, { url, headers }) => handshakes.push([url, headers.authorization]));
  const { succeed } = await createShell();
  const command = websocket("first_message").replace("9000", String(port));
  const { lines } = await succeed(command.replace("?", "?v=2&bearer_token=t&"));
  expect(handshakes).toEqual([["/feed?v=2", "Bearer t"]]);
  expect(lines).toEqual(['got {"subscribe":"EURUSD"}']);
});

it.each([
  ["spool", spool, "spool:queue - --peek", ORDERS, "spool:queue taken"],
  ["sled", sled, "sled:queue - --last", ORDERS.slice(1), "delete_after_read"],
])("fills, inspects and empties a %s", async (scheme, command, inspect, seen, take) => {
  const { dir, succeed } = await shellWithOrders();
  await succeed(command(`orders.jsonl ${scheme}:`));
  expect((await succeed(command(inspect))).lines).toEqual(seen);
  expect((await succeed(command(take))).stderr).toMatch(/^note: this copy deletes/);
  expect(readFileSync(dir.file("taken.jsonl"), "utf8").trimEnd().split("\n")).toEqual(ORDERS);
  expect((await succeed(command(inspect))).lines).toEqual([]);
});

it("loads a client through symbolic links after it has inspected a named pipe", async () => {
  const { dir, start, succeed } = await shellWithOrders();
  await succeed("mkfifo pipe && mqb copy orders.jsonl sled:queue");
  const route = {
    input: { sled: { path: "queue", read_from_start: true } },
    output: { file: { path: "pipe", format: "raw" } },
  };
  writeFileSync(dir.file("mqb.json"), JSON.stringify({ routes: { queue: { ...route, exit_on_empty: true } } }));
  const reader = start("cat pipe");
  await succeed("mqb --config mqb.json --no-ui --no-metrics");
  await reader.ended;
  expect(reader.stdout.trimEnd().split("\n")).toEqual(ORDERS);
});
