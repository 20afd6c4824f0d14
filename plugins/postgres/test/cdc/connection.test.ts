import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { expect, it, vi } from "vitest";
import { connect } from "../../src/cdc/server/connection.ts";

it("retries a server without a free WAL sender, and names the remedy", async () => {
  const keepAlive = vi.spyOn(Socket.prototype, "setKeepAlive");
  const fields = Buffer.from("SFATAL\0C53300\0Mtoo many WAL senders\0\0");
  const rejection = Buffer.concat([Buffer.from("E\0\0\0\0"), fields]);
  rejection.writeUInt32BE(4 + fields.length, 1);
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.on("data", () => socket.end(rejection));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `postgres://u@127.0.0.1:${(server.address() as AddressInfo).port}/d?sslmode=disable`;
  const context = { path: "input", baseDir: "/", signal: new AbortController().signal };
  await expect(connect({ url }, context, true)).rejects.toMatchObject({
    code: "MQB_UNAVAILABLE",
    kind: "connection",
    message: expect.stringContaining("too many WAL senders"),
    hint: expect.stringContaining("max_wal_senders"),
  });
  await expect(connect({ url }, context, false)).rejects.toMatchObject({
    code: "MQB_UNAVAILABLE",
    kind: "connection",
  });
  expect(keepAlive).toHaveBeenCalledWith(true, 10_000);
  keepAlive.mockRestore();
  server.close();
});
