import { ACK } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { Endpoints, receive, send } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { RawClient } from "./raw-client.ts";

/** The permissions that the connector page lists. */
const WRITE = ["S.>"];
const READ = ["$JS.API.CONSUMER.INFO.S.C", "$JS.API.CONSUMER.MSG.NEXT.S.C", "$JS.ACK.S.C.>"];
const CREATE_CONSUMER = ["$JS.API.CONSUMER.CREATE.S.C.>"];
const SUBSCRIBE = [
  "$JS.API.CONSUMER.CREATE.S",
  "$JS.API.CONSUMER.INFO.S.*",
  "$JS.API.CONSUMER.MSG.NEXT.S.*",
  "$JS.ACK.S.>",
];
const CREATE_STREAM = ["$JS.API.STREAM.INFO.S", "$JS.API.STREAM.CREATE.S"];

const DENIED = { code: "MQB_PERMISSION_DENIED" };

/** Starts a server with the stream S and a user who has exactly these permissions. */
async function restricted(publish: readonly string[], subscribe = ["_INBOX.>"], more = "") {
  const allowed = (subjects: readonly string[]) => (subjects.length > 0 ? JSON.stringify(subjects) : '{ deny: ">" }');
  const permissions = `{ publish: ${allowed(publish)}, subscribe: ${allowed(subscribe)} }`;
  const server = await PrivateServer.start(`
    jetstream { store_dir: @STORE@, domain: here }
    no_auth_user: admin
    authorization { timeout: 60, users: [{ user: admin, password: a }, { user: u, password: p, permissions: ${permissions} }] }
    ${more}`);
  const admin = await RawClient.to(server.url);
  onTestFinished(async () => {
    await admin[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });
  await admin.api("STREAM.CREATE.S", { name: "S", subjects: ["S.>"] });
  const login = { url: server.url, username: "u", password: "p" };
  return { admin, login, config: { ...login, stream: "S", subject: "S.a" } };
}

async function fill(admin: RawClient, consumer?: object): Promise<void> {
  for (const payload of ["0", "1"]) await admin.request({ subject: "S.a", payload });
  const config = { durable_name: "C", ack_policy: "explicit", ...consumer };
  if (consumer) await admin.api("CONSUMER.DURABLE.CREATE.S.C", { stream_name: "S", config });
}

describe.skipIf(!hasBinary)("a user with the least privilege", () => {
  it.each([{}, { stream: undefined }, { domain: "here" }])("writes to a stream with %j", async (options) => {
    const { admin, config } = await restricted(WRITE);
    await using endpoints = new Endpoints();
    expect(await send(await endpoints.output({ ...config, ...options }), "a")).toEqual(["accepted"]);
    expect(await admin.api("STREAM.INFO.S")).toMatchObject({ state: { messages: 1 } });
    expect(endpoints.warnings).toBe("");
    expect((await endpoints.probe({ ...config, ...options }, "output")).filter(({ ok }) => !ok)).toEqual([]);
  });

  it("learns from the acks whether the configured stream stores a message", async () => {
    const { config } = await restricted([...WRITE, "none"]);
    await using endpoints = new Endpoints();
    const strict = await endpoints.output({ ...config, stream: "T", strict_stream: true });
    expect(endpoints.warnings).toMatch(/STREAM\.INFO\.T.*interest retention/);
    expect(await send(strict, "a")).toMatchObject([{ kind: "config", message: expect.stringContaining("not in T") }]);
    expect(await send(await endpoints.output({ ...config, subject: "none" }), "a")).toMatchObject([
      { code: "MQB_UNAVAILABLE" },
    ]);
  });

  it("creates a stream", async () => {
    const { admin, config } = await restricted([...WRITE, ...CREATE_STREAM]);
    await admin.api("STREAM.DELETE.S");
    await using endpoints = new Endpoints();
    expect(await send(await endpoints.output(config), "a")).toEqual(["accepted"]);
  });

  it.each([
    ["an existing consumer", READ, { filter_subject: "S.a" }, {}],
    ["an existing consumer without a filter", READ, {}, {}],
    ["an existing consumer in order", READ, {}, { keepsOrder: true }],
    ["an existing consumer to its end", READ, {}, { drain: { endsAtBacklog: true } }],
    ["a consumer that it creates", [...READ, ...CREATE_CONSUMER], undefined, {}],
  ])("reads %s", async (_, permissions, consumer, route) => {
    const { admin, config } = await restricted(permissions);
    await fill(admin, consumer);
    await using endpoints = new Endpoints(route);
    const input = { ...config, durable: "C" };
    expect((await receive(await endpoints.input(input), 2, () => ACK)).texts).toEqual(["0", "1"]);
    await eventually(async () => (await admin.api("CONSUMER.INFO.S.C"))["num_ack_pending"] === 0, "the acks");
    expect((await endpoints.probe(input, "input")).filter(({ ok }) => !ok)).toEqual([]);
  });

  it.each([
    [{ durable: "C", subject: ">" }, [...READ, "$JS.API.CONSUMER.CREATE.S.C"]],
    [{ subscriber_mode: true }, SUBSCRIBE],
  ])("creates and reads a consumer with %j", async (options, permissions) => {
    const { admin, config } = await restricted(permissions);
    await fill(admin);
    await using endpoints = new Endpoints();
    expect((await receive(await endpoints.input({ ...config, ...options }), 2, () => ACK)).texts).toEqual(["0", "1"]);
  });

  it.each([{ peek: true }, { allow_work_queue: false }])("does not risk a work queue with %j", async (options) => {
    const { admin, config } = await restricted(READ);
    await fill(admin, {});
    await using endpoints = new Endpoints();
    await expect(endpoints.input({ ...config, durable: "C", ...options })).rejects.toMatchObject({
      ...DENIED,
      message: expect.stringContaining("$JS.API.STREAM.INFO.S"),
    });
  });

  it("publishes and subscribes with core NATS", async () => {
    const { login } = await restricted(["a"], ["a"]);
    await using endpoints = new Endpoints();
    await using lookingUp = new Endpoints();
    const config = { ...login, subject: "a", no_jetstream: true };
    const inputs = [
      await endpoints.input({ ...config, stream: "group" }),
      await lookingUp.input({ ...login, subject: "a", subscriber_mode: true }),
    ];
    expect(await send(await endpoints.output(config), "x")).toEqual(["accepted"]);
    for (const input of inputs) expect((await receive(input, 1)).texts).toEqual(["x"]);
    expect(lookingUp.warnings).toContain("at most once");
  });

  it("uses only its own inbox", async () => {
    const { admin, login, config } = await restricted([...WRITE, ...READ, "ask"], ["_INBOX_u.>"]);
    await fill(admin, {});
    admin.subscribe("ask", ({ reply }) => admin.publish({ subject: reply!, payload: "yes" }));
    await admin.flush();
    const asking = { ...login, subject: "ask", request_reply: true };
    await using endpoints = new Endpoints({ keepsOrder: true });
    // Without the option, which also shows that such an endpoint does not share its connection with the others.
    for (const output of [config, asking])
      await expect(endpoints.output(output)).rejects.toMatchObject({
        ...DENIED,
        hint: expect.stringContaining("inbox_prefix"),
      });

    const own = { inbox_prefix: "_INBOX_u" };
    expect(await send(await endpoints.output({ ...config, ...own }), "2")).toEqual(["accepted"]);
    expect(await send(await endpoints.output({ ...asking, ...own }), "?")).toEqual(["replied"]);
    const input = await endpoints.input({ ...config, ...own, durable: "C" });
    expect((await receive(input, 3, () => ACK)).texts).toEqual(["0", "1", "2"]);
  });

  it.each(["secret", 'se"cr\\et', "mapped"])("gets no ack for a core message to the denied %s", async (subject) => {
    const { login } = await restricted(["mapped", "open"], [], 'mappings { mapped: "secret" }');
    await using endpoints = new Endpoints();
    const output = await endpoints.output({ ...login, subject, no_jetstream: true });
    expect(await send(output, "a", "b")).toMatchObject([DENIED, DENIED]);
  });

  it("is not affected by the denials of another output on its connection", async () => {
    const { login } = await restricted(["open"], []);
    await using endpoints = new Endpoints();
    const open = await endpoints.output({ ...login, subject: "open", no_jetstream: true });
    const secret = await endpoints.output({ ...login, subject: "secret", no_jetstream: true });
    expect(await Promise.all([send(open, "a"), send(secret, "a")])).toMatchObject([["accepted"], [DENIED]]);
  });
});
