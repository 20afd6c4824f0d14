import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { batchOf, Message } from "@mqb/core/plugin";
import { nkeys } from "nats";
import { describe, expect, it } from "vitest";
import type { NatsOptions } from "../src/config.ts";
import { Endpoints } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { freshName, serverUrl, withServer } from "./servers.ts";

const URL_AUTH = serverUrl("nats-auth", "nats://127.0.0.1:24242");
const URL_TOKEN = serverUrl("nats-token", "nats://127.0.0.1:24243");
const USER = process.env["MQB_TEST_NATS_USER"] ?? "mqb";
const PASSWORD = process.env["MQB_TEST_NATS_PASSWORD"] ?? "test-password";
const TOKEN = process.env["MQB_TEST_NATS_TOKEN"] ?? "test-token";
const SEED = process.env["MQB_TEST_NATS_NKEY_SEED"] ?? "SUAFH6IX5VOFGZDKEHB3XFIUXU4N3PXGUWSRITNT6RNICPUTZW73LG4N4Q";

async function authenticate(config: Omit<NatsOptions, "subject">): Promise<void> {
  await using endpoints = new Endpoints();
  const publisher = await endpoints.output({ subject: freshName(), no_jetstream: true, ...config });
  expect(publisher.status?.().healthy).toBe(true);
}

await withServer("nats-auth", URL_AUTH, () => {
  describe("authentication", () => {
    it.each<[string, Omit<NatsOptions, "subject">]>([
      ["user and password", { url: URL_AUTH, username: USER, password: PASSWORD }],
      ["user and password in the url", { url: URL_AUTH.replace("//", `//${USER}:${PASSWORD}@`) }],
      ["fields before the url", { url: URL_AUTH.replace("//", "//a:b@"), username: USER, password: PASSWORD }],
      ["a token", { url: URL_TOKEN, token: TOKEN }],
      ["a token, which overrides a user", { url: URL_TOKEN, token: TOKEN, username: "u" }],
      ["a token in the url", { url: URL_TOKEN.replace("//", `//${TOKEN}@`) }],
      ["an nkey", { url: URL_AUTH, nkey_seed: SEED }],
    ])("succeeds with %s", (_, config) => authenticate(config));

    it.each<[string, Omit<NatsOptions, "subject">, string]>([
      ["a wrong password", { url: URL_AUTH, username: USER, password: "hunter2" }, "MQB_AUTH_FAILED"],
      ["no credentials", { url: URL_AUTH }, "MQB_AUTH_FAILED"],
      ["a wrong token", { url: URL_TOKEN, token: "hunter2" }, "MQB_AUTH_FAILED"],
      ["an unknown nkey", { url: URL_AUTH, nkey_seed: userSeed() }, "MQB_AUTH_FAILED"],
      ["an invalid seed", { url: URL_AUTH, nkey_seed: "SUhunter2" }, "MQB_INVALID_CONFIG"],
      ["a missing credentials file", { url: URL_AUTH, creds_file: "/none.creds" }, "MQB_INVALID_CONFIG"],
    ])("fails with %s, without revealing the secret", async (_, config, code) => {
      const error = await authenticate(config).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code });
      const text = JSON.stringify([String(error), (error as Error).stack, (error as { cause?: unknown }).cause]);
      expect(text).not.toContain("hunter2");
      if (config.nkey_seed) expect(text).not.toContain(config.nkey_seed);
    });
  });

  describe("a list of servers", () => {
    it("is tried until one accepts the connection", async () => {
      const reachable = URL_TOKEN.replace("nats://", "");
      for (let n = 0; n < 4; n++)
        await authenticate({ url: `nats://127.0.0.1:1,${reachable},127.0.0.1:2`, token: TOKEN });
      await expect(authenticate({ url: "nats://127.0.0.1:1,127.0.0.1:2" })).rejects.toMatchObject({
        code: "MQB_CONNECT_FAILED",
        kind: "connection",
      });
    });
  });

  describe.skipIf(!hasBinary)("a credentials file", () => {
    it("is accepted only by a server that knows its account", async () => {
      const [known, unknown] = [accounts(), accounts()];
      await using server = await PrivateServer.start(known.config);
      const file = join(server.dir, "user.creds");
      await writeFile(file, known.creds.replaceAll("\n", "\r\n"));
      await authenticate({ url: server.url, creds_file: file });
      await writeFile(file, unknown.creds);
      await expect(authenticate({ url: server.url, creds_file: file })).rejects.toMatchObject({
        code: "MQB_AUTH_FAILED",
      });
      await writeFile(file, "not a credentials file");
      await expect(authenticate({ url: server.url, creds_file: file })).rejects.toMatchObject({
        code: "MQB_INVALID_CONFIG",
      });
    });
  });

  describe.skipIf(!hasBinary)("missing permissions", () => {
    it("fail a subscription with an error that names the subject", async () => {
      const permissions = 'publish: { deny: ["secret.>"] }, subscribe: { deny: ["secret.>"] }';
      await using server = await PrivateServer.start(
        `authorization { timeout: 60, users: [{ user: "u", password: "p", permissions: { ${permissions} } }] }`,
      );
      const config = { url: server.url, username: "u", password: "p", subject: "secret.a", no_jetstream: true };
      await using endpoints = new Endpoints();
      await expect(endpoints.input({ ...config, stream: "any" })).rejects.toMatchObject({
        code: "MQB_PERMISSION_DENIED",
        message: expect.stringContaining("secret.a"),
      });
    });

    it("fail a send in every mode", async () => {
      const user = '{ user: "u", password: "p", permissions: { publish: { deny: ["secret.>"] } } }';
      await using server = await PrivateServer.start(
        `jetstream { store_dir: @STORE@ }\nauthorization { timeout: 60, users: [${user}] }`,
      );
      await using endpoints = new Endpoints();
      const config = { url: server.url, username: "u", password: "p", subject: "secret.a", shared: false };
      for (const mode of [{ no_jetstream: true }, { stream: "secret" }, { request_reply: true }]) {
        const publisher = await endpoints.output({ ...config, ...mode });
        const sending = publisher.send(batchOf([new Message("1")]), new AbortController().signal);
        const error = await sending.then(
          (outcomes) => (outcomes?.[0] as { error?: unknown } | undefined)?.error,
          (thrown: unknown) => thrown,
        );
        expect(error, JSON.stringify(mode)).toMatchObject({ code: "MQB_PERMISSION_DENIED", kind: "connection" });
      }
    });

    it("are distinct from disabled JetStream, which is a configuration error", async () => {
      await using server = await PrivateServer.start("");
      await using endpoints = new Endpoints();
      for (const open of [endpoints.input.bind(endpoints), endpoints.output.bind(endpoints)]) {
        await expect(open({ url: server.url, stream: "s", subject: "s.a" })).rejects.toMatchObject({
          code: "MQB_INVALID_CONFIG",
          kind: "config",
        });
      }
    });
  });
});

function userSeed(): string {
  return Buffer.from(nkeys.createUser().getSeed()).toString();
}

/** Creates an operator, an account and a user. Returns the server configuration and the user's credentials file. */
function accounts(): { readonly config: string; readonly creds: string } {
  const [operator, account, user] = [nkeys.createOperator(), nkeys.createAccount(), nkeys.createUser()];
  type Pair = typeof operator;
  const jwt = (subject: Pair, issuer: Pair, name: string, claims: object): string => {
    const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString("base64url");
    const body = { jti: name, iat: 1, iss: issuer.getPublicKey(), name, sub: subject.getPublicKey(), nats: claims };
    const text = `${part({ typ: "JWT", alg: "ed25519-nkey" })}.${part(body)}`;
    return `${text}.${Buffer.from(issuer.sign(Buffer.from(text))).toString("base64url")}`;
  };
  const limits = { subs: -1, data: -1, payload: -1, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 };
  const operatorJwt = jwt(operator, operator, "O", { type: "operator", version: 2 });
  const accountJwt = jwt(account, operator, "A", { type: "account", version: 2, limits });
  const userJwt = jwt(user, account, "U", {
    type: "user",
    version: 2,
    subs: -1,
    data: -1,
    payload: -1,
    pub: {},
    sub: {},
  });
  const preload = `resolver_preload: { ${account.getPublicKey()}: "${accountJwt}" }`;
  const block = (what: string, text: string): string => `-----BEGIN ${what}-----\n${text}\n------END ${what}------\n`;
  return {
    config: `operator: "${operatorJwt}"\nresolver: MEMORY\n${preload}`,
    creds: `${block("NATS USER JWT", userJwt)}\n${block("USER NKEY SEED", Buffer.from(user.getSeed()).toString())}`,
  };
}
