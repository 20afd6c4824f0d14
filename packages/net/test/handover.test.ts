import { fakeContext, freePort } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { openListener } from "../src/http-listener/index.ts";

it("a request that waited for a route which did not start gets 503", async () => {
  const url = `127.0.0.1:${await freePort()}`;
  const listener = await openListener({ url, path: "input", tls: undefined, protocol: "auto" }, fakeContext());
  onTestFinished(() => listener.release());
  let ended = (): void => {};
  const mount = listener.value.mount({ route: "r", path: "/a", method: undefined, request: () => {} }, () => {});
  mount.hold(new Promise((resolve) => void (ended = resolve)));

  const response = fetch(`http://${url}/a`);
  await expect.poll(() => listener.value["waiting"]).toHaveLength(1);
  ended();

  expect((await response).status).toBe(503);
  expect((await fetch(`http://${url}/a`)).status).toBe(404);
});
