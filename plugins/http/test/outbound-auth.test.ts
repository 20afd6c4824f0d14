import { httpStub, messageBatch } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { forever, sink } from "./support.ts";

it("sends requests through HTTP_PROXY", async () => {
  await using proxy = await httpStub(() => ({}));
  vi.stubEnv("http_proxy", proxy.url);
  await using output = await sink({ url: "http://api.invalid/orders" });
  expect(await output.end.send(messageBatch(1), forever())).toMatchObject([{ type: "replied" }]);
  expect(proxy.requests).toMatchObject([{ path: "http://api.invalid/orders", headers: { host: "api.invalid" } }]);
});

it("reuses an OAuth2 token, renews it once after a 401, and drops nothing if it is denied", async () => {
  let issued = 0;
  let valid = 1;
  let denied = false;
  await using provider = await httpStub(() => (denied ? { status: 400 } : { json: { access_token: `t${++issued}` } }));
  await using api = await httpStub(({ headers }) => ({
    status: headers.authorization === `Bearer t${valid}` ? 200 : 401,
  }));
  const oauth2 = { token_url: provider.url, client_id: "id", client_secret: "secret" };
  await using output = await sink({ url: api.url, oauth2, batch_concurrency: 2 });
  const send = () => output.end.send(messageBatch(5), forever());
  const all = (outcome: object) => Array.from({ length: 5 }, () => outcome);
  const nacked = all({ type: "failed", error: { kind: "connection" } });
  expect([await send(), await send(), issued]).toMatchObject([all({ type: "replied" }), all({ type: "replied" }), 1]);
  valid = 2;
  expect([await send(), issued]).toMatchObject([all({ type: "replied" }), 2]);
  valid = 0;
  expect([await send(), issued]).toMatchObject([nacked, 3]);
  denied = true;
  expect(await send()).toMatchObject(nacked);
});
