import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { fakeContext, freePort } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { openListener, reserveMount, respond } from "../src/http-listener/index.ts";
import { parseAddress } from "../src/unstable.ts";

it("routes upgrade requests by path", async () => {
  const [url, context] = [`127.0.0.1:${await freePort()}`, fakeContext()];
  const listener = await openListener({ url, path: "input", tls: undefined, protocol: "auto" }, context);
  onTestFinished(() => listener.release());
  const mount = listener.value.mount(
    {
      route: "r",
      path: "/ws",
      method: "GET",
      request: (_, response) => respond(response, 200, ""),
      upgrade: (_, socket) => socket.end("HTTP/1.1 101 Switching Protocols\r\n\r\n"),
    },
    () => {},
  );
  const status = async (path: string) => {
    const socket = connect(parseAddress(listener.value.address)!);
    socket.write(`GET ${path} HTTP/1.1\r\nHost: h\r\nConnection: upgrade, close\r\nUpgrade: websocket\r\n\r\n`);
    return (await text(socket)).split(" ")[1];
  };
  expect(await status("/ws")).toBe("101");
  expect(await status("/other")).toBe("404");
  reserveMount(url, { path: "/ws", method: "GET" }, context);
  mount.remove();
  expect(await status("/ws")).toBe("503");
});
