import { createHmac } from "node:crypto";
import { batchOf, Message } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { signatureCheck, signer } from "../src/webhook.ts";
import { forever, type Listening, listening, sendRequest, sink, source } from "./support.ts";

function listenInto(publisher: CollectingPublisher, input = {}, middlewares: unknown[] = []): Promise<Listening> {
  return listening(input, { sink: {} }, { plugins: [fakePlugin({ sink: { publisher } })], middlewares });
}

const SECRET = "It's a Secret to Everybody";
const hex = (secret: string, text: string): string => createHmac("sha256", secret).update(text).digest("hex");

describe("the warning about a rejected signature", () => {
  const STRIPE = { "stripe-signature": `t=1,v1=${hex(SECRET, "1.{}")}` };

  it.each([
    ["stripe", {}, "no proxy removes the header stripe-signature"],
    ["stripe", STRIPE, "check the clocks of both machines, or raise hmac_tolerance_ms above 300000"],
    ["standard", { "webhook-signature": "v1," }, "this listener expects standard with sha256"],
    ["github", { "x-hub-signature-256": `sha256=${hex("other", "{}")}` }, "check the secret"],
    ["stripe", { "x-slack-signature": "v0=" }, "needs hmac_scheme=slack"],
    [undefined, STRIPE, "needs hmac_scheme=stripe"],
    [undefined, {}, "name its header with hmac_header=NAME"],
  ])("with the scheme %s and the headers %j says: %s", async (scheme, headers, remedy) => {
    await using server = await listenInto(new CollectingPublisher(), { webhook_signature: { scheme, secret: SECRET } });
    expect(await sendRequest(server.url, { headers, body: "{}" })).toMatchObject({ status: 401 });

    const logged = server.log.text();
    expect(logged).toContain(remedy);
    expect(logged).not.toContain(`hmac_scheme=${scheme}`);
    expect(logged).not.toContain(SECRET);
  });
});

describe("a signed request", () => {
  it("is verified with the GitHub scheme, and gets 401 otherwise", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { webhook_signature: { scheme: "github", secret: SECRET } });
    // The example of GitHub's documentation.
    const signature = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
    const body = "Hello, World!";
    const send = (headers: Record<string, string>, text = body) => sendRequest(server.url, { body: text, headers });
    expect((await send({ "x-hub-signature-256": signature })).status).toBe(202);
    for (const wrong of [signature.replace("7571", "7572"), "sha256=00", "sha1=abc", ""]) {
      expect((await send({ "x-hub-signature-256": wrong })).status, wrong).toBe(401);
    }
    expect(await send({})).toMatchObject({ status: 401, text: "Missing signature" });
    expect(await send({ "x-hub-signature-256": signature }, "Hello, World?")).toMatchObject({
      status: 401,
      text: "Invalid signature",
    });
    expect(publisher.messages).toHaveLength(1);
    await send({});
    expect(server.log.text().match(/Missing signature.*x-hub-signature-256/g)).toHaveLength(1);
    expect(server.log.text()).not.toContain(SECRET);
  });

  it.each(["sha1", "sha256", "sha512"] as const)("is verified as the plain HMAC with %s", (algorithm) => {
    const digest = createHmac(algorithm, SECRET).update("{}").digest();
    const verify = (value: string, encoding?: "hex") =>
      signatureCheck({ secret: SECRET, header: "X-Sig", algorithm, encoding })(
        Buffer.from("{}"),
        (name) => (name === "x-sig" ? value : undefined),
        0,
      );
    const [asHex, asBase64] = [digest.toString("hex"), digest.toString("base64")];
    for (const value of [asHex, asBase64, `${algorithm}=${asHex}`]) expect(verify(value)).toBeUndefined();
    expect([verify(asBase64, "hex"), verify(asHex.slice(0, 8)), verify("0".repeat(asHex.length))]).toEqual([
      "Malformed signature",
      "Malformed signature",
      "Invalid signature",
    ]);
  });

  it("needs only the secret if it signs only the body, and otherwise names the option", () => {
    const verify = (name: string, value: string, config = {}) =>
      signatureCheck({ secret: SECRET, ...config })(Buffer.from("{}"), (one) => (one === name ? value : undefined), 0);
    const shopify = "x-shopify-hmac-sha256";
    const signature = createHmac("sha256", SECRET).update("{}").digest("base64");
    expect(verify(shopify, signature)).toBeUndefined();
    expect(verify(shopify, Buffer.alloc(32).toString("base64"))).toBe("Invalid signature");
    expect(verify(shopify, signature, { scheme: "stripe" })).toContain(`needs hmac_header=${shopify}`);
    expect(verify("stripe-signature", `t=0,v1=${hex(SECRET, "0.{}")}`)).toContain("needs hmac_scheme=stripe");
  });

  it.each([
    ["GitHub", "X-Hub-Signature-256", "sha256=", "hex"],
    ["Shopify", "X-Shopify-Hmac-Sha256", "", "base64"],
    ["WooCommerce", "X-WC-Webhook-Signature", "", "base64"],
    ["Gitea", "X-Gitea-Signature", "", "hex"],
    ["Linear", "Linear-Signature", "", "hex"],
    ["Typeform", "Typeform-Signature", "sha256=", "base64"],
    ["Lemon Squeezy", "X-Signature", "", "hex"],
  ] as const)("from %s is verified with only the secret", async (_, header, label, encoding) => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { webhook_signature: { secret: SECRET } });
    const signed = '{"name": "Zoë"}\n';
    const send = (secret: string, body: string) => {
      const signature = label + createHmac("sha256", secret).update(signed).digest(encoding);
      return sendRequest(server.url, { body, headers: { [header]: signature } });
    };
    const invalid = { status: 401, text: "Invalid signature" };
    expect(await send(SECRET, signed)).toMatchObject({ status: 202 });
    expect(await send("another secret", signed)).toMatchObject(invalid);
    expect(await send(SECRET, signed.trim())).toMatchObject(invalid);
    expect(publisher.messages.map((message) => message.text())).toEqual([signed]);
  });

  it("cannot be combined with receive_streamable", async () => {
    const options = { receive_streamable: true, webhook_signature: { scheme: "github", secret: SECRET } } as const;
    await expect(source(options)).rejects.toMatchObject({ code: "MQB_INVALID_CONFIG", kind: "config" });
  });

  it("is verified with the Stripe scheme, including multiple signatures and expiry", () => {
    const check = signatureCheck({ scheme: "stripe", secret: ["old", "new"] });
    const now = 1_700_000_000_000;
    const at = (seconds: number, secret = "new"): string =>
      `t=${seconds},v0=ignored,v1=${"0".repeat(64)},v1=${hex(secret, `${seconds}.{}`)}`;
    const verify = (header: string) =>
      check(Buffer.from("{}"), (name) => (name === "stripe-signature" ? header : undefined), now);
    expect(verify(at(1_700_000_000))).toBeUndefined();
    expect(verify(at(1_699_999_800, "old"))).toBeUndefined();
    expect(verify(at(1_699_999_600))).toBe("Signature is too old");
    expect(verify(at(1_700_000_400))).toBe("Signature is too old");
    expect(verify(at(1_700_000_000, "other"))).toBe("Invalid signature");
    expect(verify("v1=abc")).toBe("Malformed signature");
  });

  it("honors tolerance_ms and header", () => {
    const check = signatureCheck({ scheme: "stripe", secret: "s", tolerance_ms: 1000, header: "X-Signed" });
    const header = `t=1700000000,v1=${hex("s", "1700000000.{}")}`;
    const verify = (name: string, now: number) =>
      check(Buffer.from("{}"), (requested) => (requested === name ? header : undefined), now);
    expect(verify("x-signed", 1_700_000_001_000)).toBeUndefined();
    expect(verify("x-signed", 1_700_000_001_001)).toBe("Signature is too old");
    expect(verify("stripe-signature", 1_700_000_000_000)).toBe("Missing signature");
  });

  it("is verified with the Standard Webhooks scheme", () => {
    // The example of standardwebhooks.com.
    const check = signatureCheck({ scheme: "standard", secret: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw" });
    const headers: Record<string, string> = {
      "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
      "webhook-timestamp": "1614265330",
      "webhook-signature": "v1a,none v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    };
    const verify = (values: Record<string, string>, body = '{"test": 2432232314}') =>
      check(Buffer.from(body), (name) => values[name], 1_614_265_330_000);
    expect(verify(headers)).toBeUndefined();
    expect(verify(headers, "{}")).toBe("Invalid signature");
    expect(verify({ ...headers, "webhook-id": "other" })).toBe("Invalid signature");
    expect(verify({ ...headers, "webhook-timestamp": "1614265331" })).toBe("Invalid signature");
  });

  it.each(["github", "stripe", "standard"] as const)("from a sink is accepted by a source: %s", async (scheme) => {
    const publisher = new CollectingPublisher();
    const webhook_signature = { scheme, secret: ["whsec_c2VjcmV0", "older"] };
    await using server = await listenInto(publisher, { webhook_signature });
    await using opened = await sink({
      url: server.url,
      webhook_signature,
      compression: "gzip",
      compression_threshold_bytes: 1,
    });
    const outcomes = (await opened.end.send(batchOf([new Message("payload"), new Message("")]), forever()))!;
    expect(outcomes.map(({ type }) => type)).toEqual(["replied", "replied"]);
    expect(publisher.messages.map((message) => message.text()).sort()).toEqual(["", "payload"]);
  });

  it("cannot be overridden by metadata", () => {
    const sign = signer({ scheme: "standard", secret: "s" });
    const headers = Object.fromEntries(sign(Buffer.from("x"), "id-1", 5000));
    expect(headers).toMatchObject({ "webhook-id": "id-1", "webhook-timestamp": "5" });
  });
});

describe("an Idempotency-Key", () => {
  it("gives a repeated request the same id", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { idempotency_key_header: "Idempotency-Key" });
    const send = (headers: Record<string, string>) => sendRequest(server.url, { headers });
    await send({ "idempotency-key": "order-17" });
    await send({ "idempotency-key": "order-17" });
    await send({ "idempotency-key": "order-18" });
    await send({ "idempotency-key": "00000000-0000-4000-8000-000000000001" });
    await send({ "idempotency-key": "order-17", "message-id": "0xff" });
    await send({});
    const ids = publisher.messages.map(({ id }) => id);
    expect(ids[0]).toBe(ids[1]);
    expect(ids[3]).toBe("00000000-0000-4000-8000-000000000001");
    expect(ids[4]).toBe("00000000-0000-0000-0000-0000000000ff");
    expect(new Set(ids).size).toBe(5);
  });
});

describe("a sender", () => {
  it("needs the required headers, which do not become metadata", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { required_headers: { "X-Token": "t" } });
    const statuses = [];
    for (const headers of [{}, { "x-token": "T" }, { "x-token": "t" }])
      statuses.push((await sendRequest(server.url, { headers })).status);
    expect(statuses).toEqual([401, 401, 202]);
    expect(publisher.messages.map(({ metadata }) => [...metadata.values()].includes("t"))).toEqual([false]);
  });

  it("gets its challenge back, which does not become a message", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, {
      ignore_probes: true,
      webhook_signature: { scheme: "slack", secret: SECRET },
    });
    const time = String(Math.floor(Date.now() / 1000));
    const post = (body: string, secret = SECRET) =>
      sendRequest(server.url, {
        body,
        headers: { "x-slack-request-timestamp": time, "x-slack-signature": `v0=${hex(secret, `v0:${time}:${body}`)}` },
      });
    const verification = '{"type":"url_verification","challenge":"abc"}';
    expect([await post(verification, "other"), await post(verification), await post("{}")]).toMatchObject([
      { status: 401 },
      { status: 200, text: "abc" },
      { status: 202 },
    ]);
    expect((await sendRequest(`${server.url}/?hub.mode=subscribe&hub.challenge=12`, { method: "GET" })).text).toBe(
      "12",
    );
    expect(publisher.messages.map((message) => message.text())).toEqual(["{}"]);
  });
});

it.each([
  ["GET", "/", {}, 200],
  ["HEAD", "/", { headers: { "content-length": "0" } }, 200],
  ["OPTIONS", "/?token=t", { headers: { "access-control-request-method": "POST" } }, 200],
  ["GET", "/?device=7&temp=21.5", {}, 405],
  ["HEAD", "/?device=7", {}, 405],
  ["GET", "/", { headers: { "content-length": "2" }, body: "{}" }, 405],
])("ignore_probes responds to %s %s with %j with %i", async (method, path, request, status) => {
  const publisher = new CollectingPublisher();
  await using server = await listenInto(publisher, { ignore_probes: true });
  expect((await sendRequest(server.url + path, { method, ...request })).status).toBe(status);
  expect(publisher.messages).toEqual([]);
});

describe("decode_forms", () => {
  it("converts a multipart form with a file", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { decode_forms: true });
    const body = new FormData();
    body.append("text", "é\r\n\r\n--x");
    body.append("file", new Blob([Uint8Array.of(0xff, 0)]), "a.bin");
    await fetch(server.url, { method: "POST", body });
    expect(publisher.messages.map((message) => message.json())).toEqual([
      { text: "é\r\n\r\n--x", file: { filename: "a.bin", base64: "/wA=" } },
    ]);
  });

  it("converts a form, and leaves other bodies unchanged", async () => {
    const publisher = new CollectingPublisher();
    await using server = await listenInto(publisher, { decode_forms: true });
    const others = ['{"a":"b=c"}', "hello", "a=%E9"];
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    for (const body of ["From=%2B1+2&t=a&t=b%26c&e=&&__proto__=x=y", ...others])
      await sendRequest(server.url, { method: "POST", headers, body });
    await sendRequest(server.url, { method: "POST", headers: { "content-type": "text/plain" }, body: "a=b" });
    const form = '{"From":"+1 2","t":["a","b&c"],"e":"","__proto__":"x=y"}';
    expect(publisher.messages.map((message) => message.text())).toEqual([form, ...others, "a=b"]);
    expect(publisher.messages[0]!.metadata.get("content-type")).toBe("application/json");
  });
});
