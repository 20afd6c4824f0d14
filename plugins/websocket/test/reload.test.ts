import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { freePort, recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { TestPeer } from "./support.ts";

it("a client gets its pending reply when the route is replaced, and its next connection waits for the new route", async () => {
  const bridge = createBridge({ registry: createRegistry([plugin, standard]), log: recordingLogger() });
  onTestFinished(async () => void (await bridge.stop()));
  const url = `127.0.0.1:${await freePort()}`;
  const config = { input: { websocket: { url } }, output: { response: {} }, startup_timeout_ms: 60_000 };
  const first = bridge.route<unknown>("r", config);
  await first.start();
  let started = (): void => {};
  const successor = new Promise<void>((resolve) => void (started = resolve));
  first.observe(() => void first.stop({ successor, graceMs: 60_000 }));
  const peer = await TestPeer.connect(`ws://${url}`);
  peer.socket.send("one");
  expect([await peer.texts(1), await peer.closed]).toMatchObject([["one"], { code: 1001 }]);
  await first.done;

  const connecting = TestPeer.connect(`ws://${url}`);
  // The port is open, and nothing responds.
  expect(await fetch(`http://${url}/`, { signal: AbortSignal.timeout(50) }).catch(String)).toMatch(/TimeoutError/);
  await bridge.route<unknown>("r", config).start().finally(started);
  const next = await connecting;
  next.socket.send("two");
  expect(await next.texts(1)).toEqual(["two"]);
});
