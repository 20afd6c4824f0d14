import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { fileURLToPath } from "node:url";
import { freePort, runProcess, testCertificates } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";

const CLI = fileURLToPath(new URL("../../../apps/cli/dist/mqb.cjs", import.meta.url));
const PLUGIN = fileURLToPath(new URL("..", import.meta.url));
const ENCRYPTION = fileURLToPath(new URL("../../encryption", import.meta.url));
const RELOADS = process.env["MQB_TEST_NIGHTLY"] ? 50 : 5;
const WAIT = { timeout: 60_000 };

const { ca, server, otherName } = testCertificates();
const TRUST = { ca: readFileSync(ca), checkServerIdentity: () => undefined };
const fingerprintOf = (file: string): string => new X509Certificate(readFileSync(file)).fingerprint;

/** A running `mqb run` with an HTTPS input whose certificate is mounted like a Kubernetes Secret. */
async function serve() {
  const folder = mkdtempSync(join(tmpdir(), "mqb-reload-"));
  const path = (name: string): string => join(folder, name);
  const port = await freePort();
  let versions = 0;
  const mountSecret = ({ cert, key }: typeof server): void => {
    const version = `v${versions++}`;
    mkdirSync(path(version));
    copyFileSync(cert, path(`${version}/tls.crt`));
    copyFileSync(key, path(`${version}/tls.key`));
    symlinkSync(version, path("next"));
    renameSync(path("next"), path("data"));
  };
  const configure = (options: object, listener: object = {}): void => {
    const tls = { required: true, cert_file: "data/tls.crt", key_file: "data/tls.key" };
    const input = { http: { url: `127.0.0.1:${port}`, path: "/hook", tls, concurrency_limit: 4, ...listener } };
    const output = { file: { path: "out.txt", format: "raw" } };
    writeFileSync(path("config.yml"), JSON.stringify({ routes: { hooks: { input, output, ...options } } }));
  };
  mountSecret(server);
  configure({});
  const args = [CLI, "run", "--no-metrics", "--shutdown-timeout", "60s", "--plugin", PLUGIN, "--plugin", ENCRYPTION];
  const child = runProcess({ args, cwd: folder });
  onTestFinished(async () => {
    await child[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });
  await child.line(/Started 1 of 1/);
  let reloads = 0;
  const reload = async (): Promise<void> => {
    process.kill(child.pid!, "SIGHUP");
    await expect.poll(() => child.stderr.match(/configuration reloaded/g)?.length, WAIT).toBe(++reloads);
  };
  return { child, port, path, mountSecret, configure, reload };
}

/** Sends the body in two writes, so that a reload can also fall between them. */
async function post(port: number, body: string, agent: Agent | false) {
  const sent = request({ ...TRUST, host: "127.0.0.1", port, path: "/hook", method: "POST", agent });
  sent.write(body.slice(0, 1), () => setImmediate(() => sent.end(body.slice(1))));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  const { fingerprint } = (response.socket as TLSSocket).getPeerCertificate();
  await once(response.resume(), "end");
  return { status: response.statusCode, fingerprint };
}

it("reloads and a certificate renewal under load refuse no request and lose none", { timeout: 300_000 }, async () => {
  const { child, port, path, mountSecret, configure, reload } = await serve();
  const agent = new Agent({ keepAlive: true });
  const session = connect(`https://127.0.0.1:${port}`, TRUST);
  let certificate = "";
  const clients: Record<string, (body: string) => Promise<unknown>> = {
    keepAlive: async (body) => (await post(port, body, agent)).status,
    async newConnection(body) {
      const { status, fingerprint } = await post(port, body, false);
      certificate = fingerprint;
      return status;
    },
    async http2(body) {
      const stream = session.request({ ":method": "POST", ":path": "/hook" }).end(body).resume();
      return (await once(stream, "response"))[0][":status"];
    },
  };
  const acknowledged: string[] = [];
  const failures: string[] = [];
  let sent = 0;
  let isDone = false;
  const load = Object.entries(clients).flatMap(([name, send]) =>
    Array.from({ length: 4 }, async () => {
      while (!isDone && failures.length === 0) {
        const body = `${name} ${sent++}`;
        const status = await send(body).catch(String);
        if (status === 202) acknowledged.push(body);
        else failures.push(`${body}: ${status}`);
      }
    }),
  );
  const progress = async (): Promise<void> => {
    const target = acknowledged.length + 50;
    await expect.poll(() => failures.length > 0 || acknowledged.length > target, WAIT).toBe(true);
    expect(failures).toEqual([]);
  };
  try {
    for (let round = 1; round <= RELOADS; round++) {
      await progress();
      configure({ batch_size: round });
      await reload();
    }
    mountSecret({ cert: otherName.cert, key: server.key });
    await reload();
    await child.line(/the previous certificate stays in use: .*key_file/);
    await progress();
    expect(certificate).toBe(fingerprintOf(server.cert));
    // No signal follows.
    mountSecret(otherName);
    await expect.poll(() => certificate, WAIT).toBe(fingerprintOf(otherName.cert));
    await progress();
  } finally {
    isDone = true;
    await Promise.all(load);
    agent.destroy();
    session.destroy();
  }
  expect(await child.kill("SIGTERM")).toMatchObject({ code: 0 });
  expect(failures).toEqual([]);
  expect(child.stderr.match(/hooks: started/g)).toHaveLength(RELOADS);
  expect(readFileSync(path("out.txt"), "utf8").trimEnd().split("\n").sort()).toEqual(acknowledged.sort());
  console.info(
    `${RELOADS} reloads and a renewal: ${sent} requests, ${acknowledged.length} acknowledged and written once`,
  );
});

it("a reload opens the listener again if its settings change", async () => {
  const { child, port, configure, reload } = await serve();
  configure({}, { server_protocol: "http1_only" });
  await reload();
  expect(child.stderr).not.toMatch(/WARN|ERROR/);
  expect(await post(port, "body", false)).toMatchObject({ status: 202 });
});

it("a route keeps its encryption key while the key file is incomplete", async () => {
  const { child, port, path, configure, reload } = await serve();
  const key = (byte: number): string => Buffer.alloc(32, byte).toString("base64");
  const starts = () => child.stderr.match(/hooks: started/g)?.length;
  writeFileSync(path("key"), key(1));
  configure({ output: { file: { path: "sealed.jsonl" }, middlewares: [{ encryption: { key: "${file:key}" } }] } });
  await reload();
  writeFileSync(path("key"), key(2).slice(0, 20));
  await reload();
  expect(child.stderr).toMatch(/continuing with the previous content of its files: .*a key has 32 bytes/);
  expect(await post(port, "body", false)).toMatchObject({ status: 202 });
  expect(starts()).toBe(1);
  writeFileSync(path("key"), key(2));
  await reload();
  expect(starts()).toBe(2);
});

it("a shared listener responds with 503 for a stopped route during the shutdown", async () => {
  const { child, port, path, reload } = await serve();
  const sink = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void sink.close().closeAllConnections());
  await once(sink, "listening");
  const { hooks } = JSON.parse(readFileSync(path("config.yml"), "utf8")).routes;
  const slow = {
    input: { http: { ...hooks.input.http, path: "/slow" } },
    output: { http: { url: `http://127.0.0.1:${(sink.address() as AddressInfo).port}` } },
  };
  writeFileSync(path("config.yml"), JSON.stringify({ routes: { hooks, slow } }));
  await reload();
  const sent = request({ ...TRUST, host: "127.0.0.1", port, path: "/slow", method: "POST", agent: false }).end("x");
  const [, held] = await once(sink, "request");
  const exited = child.kill("SIGTERM");
  await child.line(/hooks: stopped/);
  const { status } = await post(port, "body", false);
  held.end();
  expect((await once(sent, "response"))[0].resume().statusCode).toBe(200);
  expect(status).toBe(503);
  expect(await exited).toMatchObject({ code: 0 });
});
