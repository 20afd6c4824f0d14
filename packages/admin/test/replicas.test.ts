import { httpStub } from "@mqb/testkit";
import { expect, it } from "vitest";
import { serve } from "./support.ts";

const TOKENS = { token: "full", readToken: "read" };

async function pair() {
  const other = await serve("http://127.0.0.1:1", TOKENS);
  const address = new URL(other.url).host;
  const front = await serve("http://127.0.0.1:1", { ...TOKENS, replicas: [address] });
  const request = (path: string, token: string, body?: object) =>
    fetch(`${front.url}/api/v1/${path}`, {
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  return { other, address, request };
}

it("runs an operation on another replica with the caller's access", async () => {
  const { address, request } = await pair();
  const pause = (token: string) => request(`route_pause?replica=${address}`, token, { name: "orders" });
  expect(await (await request("replicas", "read")).json()).toEqual([address]);

  expect((await pause("wrong")).status).toBe(401);
  expect((await pause("read")).status).toBe(403);
  expect((await pause("full")).status).toBe(200);

  expect(await (await request(`routes_list?replica=${address}`, "read")).json()).toMatchObject([{ paused: true }]);
  expect(await (await request("routes_list", "read")).json()).toMatchObject([{ paused: false }]);
});

it("forwards only to replicas, and reports one that is down", async () => {
  const { other, address, request } = await pair();
  let requests = 0;
  await using foreign = await httpStub(() => ({ status: 200, body: String(++requests) }));
  expect((await request(`routes_list?replica=${new URL(foreign.url).host}`, "full")).status).toBe(404);
  expect(requests).toBe(0);

  await other.server.close();
  const response = await request(`routes_list?replica=${address}`, "full");
  expect(response.status).toBe(502);
  expect(await response.json()).toMatchObject({ error: { code: "MQB_ADMIN_REPLICA" } });
});
