import { ACK } from "@mqb/sdk";
import { eventually, testCertificates } from "@mqb/testkit";
import { connect } from "nats";
import { describe, expect, it, onTestFinished } from "vitest";
import { natsSchema } from "../src/config.ts";
import { deadLetterStore } from "../src/dead-letters.ts";
import { identity } from "../src/identity.ts";
import { Endpoints, receive, send } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { RawClient } from "./raw-client.ts";

const pem = testCertificates();

async function start(config: string): Promise<PrivateServer> {
  const server = await PrivateServer.start(config);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function clientOf({ url }: PrivateServer): Promise<RawClient> {
  const client = await RawClient.to(url);
  onTestFinished(() => client[Symbol.asyncDispose]());
  return client;
}

describe.skipIf(!hasBinary)("a cluster", () => {
  const tls = ({ cert, key }: { cert: string; key: string }) =>
    `tls { cert_file: "${cert}", key_file: "${key}", timeout: 60 }`;

  /** Opens an output on the first of two nodes, and kills that node. */
  async function afterLoss(firstTls: string, secondTls: string) {
    const first = await start(`cluster { name: c, listen: "127.0.0.1:-1" }\n${firstTls}`);
    const route = `routes: ["nats://127.0.0.1:${await first.portOf("route")}"]`;
    await start(`cluster { name: c, listen: "127.0.0.1:-1", ${route} }\n${secondTls}`);
    const observer = await connect({ servers: first.url, ...(firstTls && { tls: { caFile: pem.ca } }) });
    await eventually(() => observer.info?.connect_urls?.length === 2, "the announcement");
    await observer.close();

    const endpoints = new Endpoints();
    onTestFinished(() => endpoints[Symbol.asyncDispose]());
    const secured = firstTls && { tls: { required: true, ca_file: pem.ca } };
    const config = { url: first.url, subject: "a", no_jetstream: true, ...secured };
    const output = await endpoints.output(config);
    await first.kill();
    await eventually(() => output.status?.().healthy === false, "the loss to be noticed");
    await output.close();
    return { endpoints, config };
  }

  it.each([
    ["plain", ""],
    ["TLS", tls(pem.server)],
  ])("is reached through an announced node after the only one in the url has died (%s)", async (_, secured) => {
    const { endpoints, config } = await afterLoss(secured, secured);
    const input = await endpoints.input({ ...config, subscriber_mode: true });
    await send(await endpoints.output(config), "x");
    expect((await receive(input, 1)).texts).toEqual(["x"]);
  });

  it.each([
    ["a certificate for another name", tls(pem.otherName)],
    ["no TLS", ""],
  ])("is not reached through an announced node with %s", async (_, secured) => {
    const { endpoints, config } = await afterLoss(tls(pem.server), secured);
    await expect(endpoints.output(config)).rejects.toMatchObject({ code: "MQB_CONNECT_FAILED" });
    expect(endpoints.warnings).toContain("announced NATS nodes");
  });
});

describe.skipIf(!hasBinary)("a leaf node", () => {
  /** The hub has the stream S with two messages. */
  async function hubAndLeaf() {
    const hubServer = await start(
      'jetstream { store_dir: @STORE@, domain: hub }\nleafnodes { listen: "127.0.0.1:-1", authorization { timeout: 60 } }',
    );
    const hub = await clientOf(hubServer);
    await hub.api("STREAM.CREATE.S", { name: "S", subjects: ["S.>"] });
    await hub.api("STREAM.CREATE.KV_B", { name: "KV_B", subjects: ["$KV.B.>"] });
    for (const payload of ["0", "1"]) await hub.request({ subject: "S.a", payload });

    const remote = `{ url: "nats://127.0.0.1:${await hubServer.portOf("leafnode")}" }`;
    const leafServer = await start(
      `jetstream { store_dir: @STORE@, domain: leaf }\nleafnodes { remotes: [${remote}] }`,
    );
    const leaf = await clientOf(leafServer);
    // The hub sends all of its subscriptions at once, so after a round trip the leaf node knows them.
    const isConnected = async () => (await leaf.request({ subject: "$JS.hub.API.INFO" })).payload.length > 0;
    await eventually(isConnected, "the leaf node to connect");
    return { hub, leaf, config: { url: leafServer.url, stream: "S", subject: "S.a" } };
  }

  it("reads, browses and writes a stream in the domain of the hub", async () => {
    const { hub, leaf, config: local } = await hubAndLeaf();
    const config = { ...local, domain: "hub" };
    await using endpoints = new Endpoints();
    await using browsing = new Endpoints();
    expect(await send(await endpoints.output(config), "2")).toEqual(["accepted"]);
    expect((await receive(await browsing.input({ ...config, peek: true }), 3)).texts).toEqual(["0", "1", "2"]);
    expect((await receive(await endpoints.input(config), 3, () => ACK)).texts).toEqual(["0", "1", "2"]);
    expect(JSON.stringify(await endpoints.probe(config, "input"))).toContain("has 3 messages");

    expect(await send(await endpoints.output({ ...config, stream: "KV_B", subject: "$KV.B.k" }), "v")).toEqual([
      "accepted",
    ]);
    expect(await hub.api("STREAM.MSG.GET.KV_B", { seq: 1 })).toMatchObject({ message: { subject: "$KV.B.k" } });
    expect(await leaf.api("STREAM.NAMES")).toMatchObject({ total: 0 });
  });

  it("names the domain in which it creates a stream, and one that does not exist", async () => {
    const { config } = await hubAndLeaf();
    await using endpoints = new Endpoints();
    await expect(endpoints.input({ ...config, domain: "typo" })).rejects.toThrow("domain typo does not respond");
    await endpoints.input(config);
    expect(endpoints.warnings).toMatch(/created the empty stream S in .* domain leaf; .*set domain/);
  });
});

it("keeps the domain in the identity of a position, and every connection option for dead letters", () => {
  const options = { domain: "hub", inbox_prefix: "mine", tls_first: true };
  const plain = natsSchema.parse({ url: "nats://h", subject: "a" });
  expect(identity({ ...plain, ...options })).not.toEqual(identity(plain));
  expect(deadLetterStore({ ...plain, ...options }, "")).toMatchObject({ input: options, output: options });
});

describe.skipIf(!hasBinary)("a server", () => {
  it("that limits max_ack_pending lowers the default prefetch_count, and rejects a higher one", async () => {
    const { url } = await start("jetstream { store_dir: @STORE@, limits { max_ack_pending: 1000 } }");
    await using endpoints = new Endpoints();
    const config = { url, stream: "S", subject: "S.a" };
    await expect(endpoints.input({ ...config, prefetch_count: 1001 })).rejects.toMatchObject({
      kind: "config",
      message: expect.stringMatching(/prefetch_count.*1000/),
    });
    for (const subscriber_mode of [false, true])
      expect((await endpoints.input({ ...config, subscriber_mode })).status?.().capacity).toBe(1000);
  });

  it("that is lost is reported with the subject of each endpoint that shares the connection", async () => {
    const server = await start("");
    await using endpoints = new Endpoints();
    const config = { url: server.url, no_jetstream: true };
    const first = await endpoints.output({ ...config, subject: "first" });
    const second = await endpoints.input({ ...config, subject: "second", subscriber_mode: true });
    const third = await endpoints.output({ ...config, subject: "third" });
    await server.kill();

    await expect(receive(second, 1)).rejects.toThrow("subject second");
    expect(first.status?.().error).toContain("subject first");
    expect(String(await send(third, "x").catch((error: unknown) => error))).toContain("subject third");
  });
});
